package io.holdfast.server.node;

import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks whether a node can listen on its ports, and explains why not. */
public final class PortChecks {
    private PortChecks() {}

    /**
     * Tries to listen on each port of a node for a moment.
     *
     * @param config the node, which must not be running
     * @return a sentence for each port that the node cannot use
     */
    public static List<String> problems(ServerConfig config) {
        List<String> problems = new ArrayList<>();
        config.listening()
                .forEach((key, address) -> tryToListen(address)
                        .ifPresent(e -> problems.add(explain(origin(config.self(), key, address), address, e))));
        return problems;
    }

    /** {@return those {@link #problems} that a name or address causes which this machine does not have now} */
    static List<String> missingAddresses(ServerConfig config) {
        List<String> problems = new ArrayList<>();
        config.listening()
                .forEach((key, address) -> tryToListen(new HostPort(address.host(), 0))
                        .ifPresent(e -> problems.add(explain(origin(config.self(), key, address), address, e))));
        return problems;
    }

    /**
     * Checks that other members can reach a node. Debian and Ubuntu map the name of the host to 127.0.1.1.
     *
     * @param config the node
     * @return the problem if it listens on a loopback address under its own name, and another member is elsewhere
     */
    public static Optional<String> loopbackName(ServerConfig config) {
        MemberConfig self = config.self();
        return Stream.of(self.raft(), self.client())
                .filter(address -> config.listening().containsValue(address) && address.isLoopback())
                .findFirst()
                .filter(address -> config.members().stream()
                        .anyMatch(
                                member -> !member.equals(self) && !member.raft().isLoopback()))
                .map(address ->
                        address.host() + " is a loopback address on this machine, but other members are on other"
                                + " hosts. Correct the name in /etc/hosts or in members, or set bind.client and bind.raft to"
                                + " addresses that they reach");
    }

    /** {@return the place in the configuration file that sets an address} */
    private static String origin(MemberConfig self, String key, HostPort address) {
        if (key.equals(ConfigKeys.BIND_CLIENT.name()) && address.equals(self.client())) {
            return "client of member " + self.id();
        }
        return key.equals(ConfigKeys.BIND_RAFT.name()) && address.equals(self.raft())
                ? "raft of member " + self.id()
                : key;
    }

    private static Optional<IOException> tryToListen(HostPort address) {
        return Ports.tryToBind(address.host(), address.port());
    }

    private static String explain(String key, HostPort address, IOException failure) {
        String reason = String.valueOf(failure.getMessage());
        String what = "port " + address.port() + " (" + key + ", " + address + ") ";
        if (reason.contains("in use")) {
            return what + "is in use by another program. " + howToFind(address.port())
                    + " Stop that program, or choose another port";
        }
        if (reason.contains("assign requested address")) {
            return what + "cannot be used: this machine has no address " + address.host()
                    + ". Use one of its own addresses, or set bind to 0.0.0.0:" + address.port();
        }
        if (reason.contains("ermission denied")) {
            return what + "cannot be used: this user may not listen on ports below 1024. Choose a higher one";
        }
        return what + "cannot be used: "
                + (reason.toLowerCase(Locale.ROOT).contains("unresolved")
                        ? "the host name " + address.host() + " cannot be resolved"
                        : reason);
    }

    /**
     * Explains how to find the program that uses a port.
     *
     * @param port the port
     * @return a sentence with the command to type
     */
    public static String howToFind(int port) {
        boolean isLinux = System.getProperty("os.name", "").startsWith("Linux");
        return "Find it with: " + (isLinux ? "ss -ltnp 'sport = :" + port + "'" : "lsof -nP -iTCP:" + port) + ".";
    }
}
