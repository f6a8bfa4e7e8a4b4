package io.holdfast.server.node;

import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Configurations of nodes of clusters of one, on free ports. */
public final class TestNode {

    private TestNode() {}

    /** Writes {@code <node>.yaml} into a folder, and reads it. */
    public static ServerConfig config(Path root, String node, Path data) {
        try {
            return ConfigFile.load(file(root, node, data));
        } catch (ConfigException e) {
            throw new IllegalStateException(e);
        }
    }

    public static Path file(Path root, String node, Path data) {
        MemberConfig self = new MemberConfig(node, free(), free());
        try {
            return Files.writeString(root.resolve(node + ".yaml"), ConfigText.of("test", node, data, List.of(self)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** An address that nobody listens on. */
    public static String freeAddress() {
        return free().toString();
    }

    static HostPort free() {
        return new HostPort("127.0.0.1", Ports.free());
    }
}
