package io.holdfast.redis.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import io.holdfast.port.ProtocolPort;
import io.holdfast.redis.failover.Sentinel;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The port for Redis clients. */
public final class RedisPort implements ProtocolPort {
    private static final PortSetting<Long> MAX_COMMAND_BYTES =
            new PortSetting.Size("max-command-bytes", "64KiB", "1KiB", "1MiB", """
            Maximum size of a command or transaction of a Redis client, and at most proposer.max-entry-bytes. Each one is
            written to the disks of all members, so large ones delay the locks of all clients.""");

    private static final PortSetting<Optional<Path>> PASSWORD_FILE = new PortSetting.OptionalFile("password-file", """
            A file whose first line is a password for Redis clients, which send it with AUTH and can then use all keys.
            Clients can send an access token instead, if there are any.""");

    private static final String NO_MASTER = "none";

    private static final PortSetting<String> MASTER_NAME = new PortSetting.Word(
            "master-name",
            "mymaster",
            "[A-Za-z0-9._-]{1,64}",
            "1 to 64 letters, digits, dots, hyphens or underscores",
            """
            The name for which Sentinel clients ask; the same on all nodes. With none, the node answers neither as a Sentinel
            nor as a Redis Cluster, so that clients stay at the address that they were given.""");

    /** Creates the port, which has no state of its own. */
    public RedisPort() {}

    @Override
    public KeyspaceType keyspace() {
        return ReplicatedKeyspace.TYPE;
    }

    @Override
    public String protocol() {
        return "Redis";
    }

    @Override
    public boolean announcesNodes() {
        return true;
    }

    @Override
    public int portOffset() {
        return 20;
    }

    @Override
    public List<PortSetting<?>> settings() {
        return List.of(MAX_COMMAND_BYTES, PASSWORD_FILE, MASTER_NAME);
    }

    @Override
    public Bytes refuse(Refusal refusal, String message) {
        return ReplicatedKeyspace.encodeReply(new RedisReply.ErrorReply(
                switch (refusal) {
                    case NOT_AUTHENTICATED -> "NOAUTH Authentication required.";
                    case OVER_LIMIT -> "ERR " + message;
                    // Redis replies with the same code while it starts, so clients know that they can try again.
                    case UNAVAILABLE, OVERLOADED -> "LOADING " + message;
                }));
    }

    @Override
    public OpenPort open(PortContext node) throws IOException {
        Optional<Path> file = node.get(PASSWORD_FILE);
        return new RedisConnections(
                Math.min(node.maxCommandBytes(), node.get(MAX_COMMAND_BYTES).intValue()),
                file.isEmpty() ? Optional.empty() : Optional.of(password(file.get())),
                node,
                Optional.of(node.get(MASTER_NAME))
                        .filter(name -> !name.equals(NO_MASTER))
                        .map(name -> new Sentinel(node.cluster(), name)));
    }

    /** {@return the first line that is not empty, without the byte-order mark that some editors write} */
    static String password(Path file) throws IOException {
        String line = new String(Files.readAllBytes(file), UTF_8)
                .replace("\uFEFF", "")
                .strip()
                .lines()
                .findFirst()
                .orElse("");
        if (!line.matches("(?s)[^\\x00\\uFFFD]+")) {
            throw new IOException("redis.password-file: " + file
                    + " is empty, or is not saved as UTF-8; its first line must be the password");
        }
        return line.strip();
    }
}
