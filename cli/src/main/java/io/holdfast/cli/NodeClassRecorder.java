package io.holdfast.cli;

import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.ForegroundNode;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs a node for a moment, so that the JVM can record which classes it uses. The launcher creates a class archive from
 * that, which makes later nodes start faster.
 */
final class NodeClassRecorder {
    private NodeClassRecorder() {}

    /** Runs a cluster of one node, on free ports and in a temporary folder. */
    public static void main(String[] ignored) throws IOException, InterruptedException {
        int code;
        try (TemporaryFolder folder = TemporaryFolder.create("class-recorder")) {
            code = runNode(folder.path());
        }
        System.exit(code);
    }

    private static int runNode(Path folder) throws IOException, InterruptedException {
        MemberConfig member = new MemberConfig(
                "n1", new HostPort("127.0.0.1", Ports.free()), new HostPort("127.0.0.1", Ports.free()));
        Path config = Files.writeString(
                folder.resolve("config.yaml"), ConfigText.of("class-recorder", "n1", Path.of("data"), List.of(member)));
        int helpCode = Main.run("server", "--help");
        CompletableFuture<Consumer<String>> signalHandler = new CompletableFuture<>();
        Thread client = Thread.startVirtualThread(() -> useAndStop(member.client(), signalHandler));
        int code = ForegroundNode.run(config, false, Printer.err(), signalHandler::complete);
        client.join();
        return helpCode + code;
    }

    /** Acquires and releases a lock, and then stops the node. */
    private static void useAndStop(HostPort endpoint, CompletableFuture<Consumer<String>> signalHandler) {
        try (HoldfastClient client = HoldfastClient.connect(endpoint.toString())) {
            if (client.acquire(LockRequest.of("class-recorder")) instanceof Acquisition.Granted granted) {
                client.release(granted.grant());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            signalHandler.join().accept("TERM");
        }
    }
}
