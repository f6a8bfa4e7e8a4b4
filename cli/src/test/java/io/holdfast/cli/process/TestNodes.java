package io.holdfast.cli.process;

import static org.awaitility.Awaitility.await;

import io.holdfast.cli.FreePort;
import io.holdfast.client.HoldfastClient;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** A cluster in this JVM, whose nodes a test can stop and start. */
final class TestNodes implements AutoCloseable {
    private final Path folder;
    private final List<MemberConfig> members = new ArrayList<>();
    private final Map<String, Node> running = new HashMap<>();
    private final HoldfastClient client;

    TestNodes(Path folder, int count) throws Exception {
        this.folder = Files.createDirectories(folder);
        for (int i = 1; i <= count; i++) {
            members.add(new MemberConfig("n" + i, FreePort.next(), FreePort.next()));
        }
        for (MemberConfig member : members) {
            start(member.id());
        }
        client = HoldfastClient.connect(endpoints().split(",", -1));
        // Revocations and values need more than the first feature level.
        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(() -> client.admin().nodes().nodes().getFirst().featureLevel() > 1);
    }

    HoldfastClient client() {
        return client;
    }

    String endpoints() {
        return members.stream().map(it -> it.client().toString()).collect(Collectors.joining(","));
    }

    void start(String id) throws Exception {
        Path file =
                Files.writeString(folder.resolve(id + ".yaml"), ConfigText.of("test", id, folder.resolve(id), members));
        running.put(id, Node.start(ConfigFile.load(file), reason -> {}));
    }

    void stop(String id) {
        Optional.ofNullable(running.remove(id)).ifPresent(Node::close);
    }

    @Override
    public void close() {
        client.close();
        running.values().forEach(Node::close);
    }
}
