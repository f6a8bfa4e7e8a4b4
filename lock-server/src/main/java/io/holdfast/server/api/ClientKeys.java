package io.holdfast.server.api;

import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.server.net.ClientEntry;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells which leases and connections belong to one client: they have a key in common. Keys contain the ids of sessions
 * and leases, so no response may show them.
 */
final class ClientKeys {
    /** The names that Holdfast's own clients give themselves. They contain host and process id. */
    private static final Pattern PROCESS = Pattern.compile("(Java|Python|Node\\.js) process .+");

    /** The owner ids of ports that contain a session or lease, which stays when its client moves to another node. */
    private static final Pattern LEASE =
            Pattern.compile("zookeeper:0x(?<session>\\p{XDigit}+)-\\d+|etcd(-key)?:(?<lease>-?\\p{XDigit}+)");

    private ClientKeys() {}

    /** {@return the key of the connection itself} A later connection can have the same address. */
    static String ofAddress(ClientOrigin origin) {
        return "address " + origin.protocol() + " " + origin.address();
    }

    private static Optional<String> ofProcess(ClientOrigin origin, String name) {
        return PROCESS.matcher(name).matches()
                ? Optional.of("process " + origin.host() + " " + origin.principal() + " " + name)
                : Optional.empty();
    }

    static List<String> ofConnection(ClientEntry entry, ClientOrigin origin) {
        Stream<String> leases = entry.leases()
                .mapToObj(it -> origin.protocol() + " "
                        + (origin.protocol().equals("etcd") ? Long.toString(it, 16) : Long.toHexString(it)));
        return Stream.of(ofProcess(origin, origin.name()).stream(), leases, Stream.of(ofAddress(origin)))
                .flatMap(it -> it)
                .toList();
    }

    /** {@return the key of a lease that does not depend on its first connection} */
    static Optional<String> lasting(LeaseOwner owner, ClientOrigin origin) {
        Matcher id = LEASE.matcher(owner instanceof LeaseOwner.OneShot one ? one.id() : "");
        return ofProcess(origin, origin.name())
                .or(() -> id.matches()
                        ? Optional.ofNullable(id.group(origin.protocol().equals("etcd") ? "lease" : "session"))
                                .map(it -> origin.protocol() + " " + it)
                        : Optional.empty());
    }

    /** {@return a key that is equal for the leases of one process, as far as the store can tell} */
    static String process(LeaseOwner owner, String label) {
        ClientOrigin origin = ClientOrigin.of(label).orElse(null);
        if (origin == null) {
            return "owner " + owner;
        }
        // An etcd client has a lease for each lock, or one for all, and sends everything on one connection.
        Optional<String> lasting = origin.protocol().equals("etcd") ? Optional.empty() : lasting(owner, origin);
        return lasting.or(() -> ofProcess(origin, ClientOrigin.labelOf(label))).orElseGet(() -> ofAddress(origin));
    }
}
