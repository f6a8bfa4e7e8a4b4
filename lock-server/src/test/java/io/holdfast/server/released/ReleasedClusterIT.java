package io.holdfast.server.released;

import static io.holdfast.server.released.ReleasedClusterWriter.UNCOMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.Node;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.LockServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Starts today's nodes from the folders of three killed nodes of a release. Their logs differ: n3 lacks an acknowledged
 * grant, and n1 has a request that no other node has.
 */
class ReleasedClusterIT {
    @TempDir
    Path folder;

    private final List<NodeProbe> probes = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        probes.forEach(NodeProbe::close);
        nodes.parallelStream().forEach(Node::close);
    }

    @ParameterizedTest
    @CsvSource({"da7de071, 11, 1", "ab62a393, 12, 2", "83765af6, 13, 1", "83765af6, 13, 2"})
    void two_of_three_folders_open_completely_and_the_third_node_follows(String release, int level, int down)
            throws Exception {
        Path files = Path.of("src", "test", "resources", "released", release + "-cluster");
        List<String> written = Files.readAllLines(files.resolve("content.txt"));
        start(files, level, 3 - down);
        NodeProbe follower = start(files, level, 3);
        follower.zooKeeper.useSessionsOf(written);

        // The node with the longest log becomes the leader, and commits all of it.
        assertThat(follower.call(LockServiceGrpc.getGetLockMethod(), "name: '%s'", UNCOMMITTED)
                        .getLock()
                        .getHoldersCount())
                .isEqualTo(down == 1 ? 0 : 1);
        follower.call(
                LockServiceGrpc.getReleaseMethod(),
                "name: '%s' owner {id: 'holder'} tag {id: 'after-the-start.'}",
                UNCOMMITTED);
        assertThat(follower.missing(written)).isEmpty();
        assertThat(status(follower).getFeatureLevel())
                .as("a silent member may be of the last release")
                .isEqualTo(FeatureLevel.OLDEST_SERVED);

        start(files, level, down);

        await("one state at the newest feature level").atMost(NodeProbe.TIMEOUT).until(this::haveOneNewestState);
    }

    @Test
    void no_node_serves_beside_a_member_that_is_too_old_and_each_one_names_it() throws Exception {
        Path files = Path.of("src", "test", "resources", "released", "da7de071-cluster");
        start(files, 11, 3, 11);
        List<NodeProbe> upgraded = List.of(start(files, 11, 1), start(files, 11, 2));

        for (NodeProbe probe : upgraded) {
            await().atMost(NodeProbe.TIMEOUT)
                    .until(() -> status(probe).getTroublesList().toString().contains("node n3 runs a version"));
            assertThat(status(probe).getServing()).isFalse();
            assertThatThrownBy(() -> probe.locks()
                            .withDeadlineAfter(1, TimeUnit.SECONDS)
                            .getLock(GetLockRequest.newBuilder()
                                    .setName("majority")
                                    .build()))
                    .isInstanceOf(StatusRuntimeException.class);
        }

        nodes.removeFirst().close();

        assertThat(upgraded.getLast()
                        .call(LockServiceGrpc.getGetLockMethod(), "name: 'majority'")
                        .getLock()
                        .getHoldersCount())
                .isOne();
    }

    private NodeProbe start(Path files, int level, int number) throws Exception {
        return start(files, level, number, FeatureLevel.NEWEST);
    }

    /** Takes also the level that the node names as its highest one. A file cannot give it that of an old release. */
    private NodeProbe start(Path files, int level, int number, int knownLevel) throws Exception {
        NodeProbe probe = NodeProbe.ofMember(level, number);
        probes.add(probe);
        probe.authenticate(NodeProbe.ADMIN_TOKEN);
        Path home = folder.resolve("n" + number);
        DataArchive.unpack(files.resolve("n" + number + ".zip"), home.resolve("data"));
        Path config = Files.writeString(home.resolve("node.yaml"), probe.configuration());
        ServerConfig read = ConfigFile.load(config);
        Map<String, Object> values = new HashMap<>(read.values());
        values.put(ConfigKeys.MAX_FEATURE_LEVEL.name(), knownLevel);
        nodes.add(Node.start(
                new ServerConfig(config, read.members(), read.protocolPorts(), values, read.warnings()), reason -> {}));
        return probe;
    }

    private boolean haveOneNewestState() throws IOException {
        Set<String> digests = new HashSet<>();
        for (NodeProbe probe : probes) {
            GetNodeStatusResponse status = status(probe);
            if (status.getFeatureLevel() != FeatureLevel.NEWEST
                    || status.getDigest().isEmpty()) {
                return false;
            }
            digests.add(status.getDigest());
        }
        return digests.size() == 1;
    }

    private static GetNodeStatusResponse status(NodeProbe probe) throws IOException {
        return probe.call(ClusterServiceGrpc.getGetNodeStatusMethod(), "digest: true");
    }
}
