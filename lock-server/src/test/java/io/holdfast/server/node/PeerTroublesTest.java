package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.routing.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
    private static final List<Cluster.Member> TWO_MEMBERS = List.of(
            new Cluster.Member("n1", "127.0.0.1:7401", "127.0.0.1:7411"),
            new Cluster.Member("n2", "127.0.0.1:7402", "127.0.0.1:7412"));

    private Path file;
    private PeerTroubles troubles;

    @BeforeEach
    void create(@TempDir Path folder) throws Exception {
        file = Files.writeString(folder.resolve("node.yaml"), ONE_MEMBER);
        troubles = new PeerTroubles(ConfigFile.load(file));
    }

    private static Cluster.View view(Optional<String> leader) {
        return new Cluster.View(Cluster.Role.FOLLOWER, 3, leader, false, TWO_MEMBERS, Optional.empty());
    }

    @Test
    void a_file_with_other_members_is_reported_until_it_is_corrected() throws Exception {
        assertThat(troubles.list(List.of(), view(Optional.of("n2"))))
                .singleElement()
                .satisfies(it -> {
                    assertThat(it.kind()).isEqualTo(Trouble.Kind.MEMBERS_DIFFER);
                    assertThat(it.message()).contains(file.toString(), "n2 at 127.0.0.1:7412");
                });

        Files.writeString(file, ONE_MEMBER + "  - {id: n2, client: '127.0.0.1:7402', raft: '127.0.0.1:7412'}\n");
        troubles.reloadIfChanged();

        assertThat(troubles.list(List.of(), view(Optional.of("n2")))).isEmpty();
    }

    @Test
    void a_single_node_can_change_its_address() {
        List<Cluster.Member> before = List.of(new Cluster.Member("n1", "old-host:7401", "old-host:7411"));
        Cluster.View view = new Cluster.View(Cluster.Role.LEADER, 3, Optional.of("n1"), true, before, Optional.empty());

        assertThat(troubles.list(List.of(), view)).isEmpty();
    }

    @Test
    void refused_messages_are_reported_also_without_a_leader() {
        assertThat(troubles.list(List.of("a", "b"), view(Optional.empty())))
                .containsExactly(new Trouble(Trouble.Kind.WRONG_PEER, "messages between nodes are refused: a; b"));
    }
}
