package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.routing.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerTroublesTest {
    private static final String ONE_MEMBER = """
        cluster: test
        node: n1
        data: data
        members:
          - {id: n1, client: '127.0.0.1:7401', raft: '127.0.0.1:7411'}
        """;

    private PeerTroubles troubles;

    @BeforeEach
    void create(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("node.yaml"), ONE_MEMBER);
        troubles = new PeerTroubles(ConfigFile.load(file));
    }

    @Test
    void an_invited_node_is_reported_until_it_has_joined() {
        assertThat(troubles.list(List.of(), List.of(new Cluster.Member("n2", "lock-2:7401", "lock-2:7411"))))
                .singleElement()
                .satisfies(it -> {
                    assertThat(it.kind()).isEqualTo(Trouble.Kind.MEMBERS_DIFFER);
                    assertThat(it.message()).startsWith("n2 at lock-2:7401 has not joined");
                });
        assertThat(troubles.list(List.of(), List.of())).isEmpty();
    }

    @Test
    void refused_messages_are_reported_also_without_a_leader() {
        assertThat(troubles.list(List.of("a", "b"), List.of()))
                .containsExactly(new Trouble(Trouble.Kind.WRONG_PEER, "messages between nodes are refused: a; b"));
    }
}
