package io.holdfast.testing;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.StartException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A real cluster of one node in this JVM, on free ports and with its data in a temporary folder. It is for tests that
 * need sockets, disk and real time. Thread safe.
 */
public final class RealHoldfast implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RealHoldfast.class);

    /** Another process can take a port after it was found free and before the node uses it. */
    private static final int MOST_TRIES = 5;

    /** On a busy machine, a node in a new JVM can need longer for its first answer than a client waits by default. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private final Path folder;
    private final Node node;
    private final String endpoint;
    private final HoldfastClient client;

    private RealHoldfast(Path folder, Node node, String endpoint) {
        this.folder = folder;
        this.node = node;
        this.endpoint = endpoint;
        this.client = HoldfastClient.connect(endpoint);
    }

    /**
     * Starts a node with the default settings, and waits until it answers. That usually takes a few seconds.
     *
     * @return the node, which the caller closes
     * @throws IllegalStateException if it cannot start, if it does not answer within two minutes, or if the thread is
     *     interrupted
     */
    public static RealHoldfast start() {
        RealHoldfast started = startOnFreePorts();
        try (HoldfastClient probe = HoldfastClient.builder()
                .endpoints(List.of(started.endpoint))
                .timeout(START_TIMEOUT)
                .build()) {
            var unused = probe.get("first-answer", false);
            return started;
        } catch (HoldfastException e) {
            started.close();
            throw new IllegalStateException("the node has started, but does not answer", e);
        } catch (InterruptedException e) {
            started.close();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the node", e);
        }
    }

    private static RealHoldfast startOnFreePorts() {
        for (int tries = 1; ; tries++) {
            try {
                return startOnce();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (ConfigException | StartException e) {
                if (tries == MOST_TRIES) {
                    throw new IllegalStateException("the node cannot start", e);
                }
            }
        }
    }

    private static RealHoldfast startOnce() throws IOException, ConfigException, StartException {
        Path folder = Files.createTempDirectory("holdfast-test");
        HostPort endpoint = freePort();
        MemberConfig member = new MemberConfig("n1", endpoint, freePort());
        Path file = Files.writeString(
                folder.resolve("n1.yaml"), ConfigText.of("test", "n1", folder.resolve("data"), List.of(member)));
        Node node = Node.start(ConfigFile.load(file), reason -> LOG.error("The node has stopped: {}", reason));
        return new RealHoldfast(folder, node, endpoint.toString());
    }

    static HostPort freePort() {
        return new HostPort("127.0.0.1", Ports.free());
    }

    /**
     * Returns the address of the node.
     *
     * @return the address as host:port
     */
    public String endpoint() {
        return endpoint;
    }

    /**
     * Returns a client of the node.
     *
     * @return the same client each time; it is closed together with the node
     */
    public HoldfastClient client() {
        return client;
    }

    /** Stops the node and deletes its data. */
    @Override
    public void close() {
        client.close();
        node.close();
        try {
            Folders.delete(folder);
        } catch (IOException e) {
            LOG.warn("Cannot remove {}: {}", folder, e.toString());
        }
    }
}
