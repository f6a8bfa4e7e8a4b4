package io.holdfast.jepsen.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.jepsen.load.Ballast;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.network.PeerRequest;
import io.holdfast.jepsen.network.PortFilter;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.network.ReplyFault;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.TakeSnapshotRequest;
import io.holdfast.v1.Trouble;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes with permissions, of which one is behind a link with little bandwidth. */
@Tag("faults")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NarrowLinkIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** One value of the ballast then needs four seconds, which is longer than the timeout of a request. */
    private static final PathConditions NARROWEST = PathConditions.throttled(4_000);

    private static final String SETTINGS = """
        raft: {election-timeout-min: 2s, election-timeout-max: 3s}
        requests: {forward-timeout: 3s}
        """;

    private final ProxyNetwork network = new ProxyNetwork();
    private RealCluster cluster;
    private HoldfastClient operator;
    private NodeProcess leader;
    private NodeProcess far;
    private NodeProcess near;

    @BeforeAll
    void start(@TempDir Path folder) {
        cluster = RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava(), SETTINGS, network);
        TestPrincipals.requireCredentials(cluster);
        operator = client(cluster.endpoints());
    }

    @BeforeEach
    void chooseNodes() {
        cluster.heal();
        leader = cluster.leader();
        far = cluster.followers().getFirst();
        near = cluster.followers().getLast();
    }

    @AfterEach
    void repair() {
        network.clear();
        assertThat(cluster.complaints()).isEmpty();
    }

    @AfterAll
    void stop() {
        operator.close();
        cluster.close();
        network.close();
    }

    @Test
    void a_follower_that_is_behind_makes_progress_serves_nobody_and_is_not_relied_on() throws Exception {
        TestPrincipals.createAdministrator(cluster, "former", "token-of-the-former-principal");
        cluster.heal();
        far.kill();
        long before = status(leader).getAppliedIndex();
        Ballast ballast = Ballast.write(cluster, 2 << 20);
        var unused = TestPrincipals.delete(cluster, "former");
        narrow(NARROWEST);
        far.start();

        await().atMost(PATIENCE)
                .until(() -> far.status()
                        .filter(it -> it.getAppliedIndex() > before + 1)
                        .isPresent());

        assertThat(status(far).getServing()).isFalse();
        try (WireConnection former = far.connect(Optional.of("token-of-the-former-principal"))) {
            assertThatThrownBy(() -> former.locks(PATIENCE)
                            .listLocks(
                                    ListLocksRequest.newBuilder().setStale(true).build()))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageContaining("does not know the permissions");
        }
        for (String port : far.listens().otherPorts().keySet()) {
            assertThat(replyToOneByte(port))
                    .as("the port for %s closes the connection", port)
                    .isNegative();
        }
        assertThatThrownBy(() -> operator.admin().removeMember(near.id())).hasMessageContaining(far.id() + " ");
        assertThatThrownBy(() -> operator.admin().transferLeadership(Optional.of(far.id())))
                .hasMessageContaining(far.id() + " cannot become the leader now");
        assertThat(operator.admin().members().members()).hasSize(3);
        assertThat(operator.admin().transferLeadership(Optional.empty())).isEqualTo(near.id());

        narrow(PathConditions.throttled(1_000_000));
        await().atMost(PATIENCE).until(() -> status(far).getServing());
        ballast.delete();
    }

    @Test
    @Tag("extended") // CI has KnownPermissionsTest and CatchUpTest
    void a_client_that_waits_at_a_node_that_lags_after_an_outage_is_sent_on() throws Exception {
        try (Socket redis =
                new Socket(far.listens().host(), far.listens().otherPorts().get("redis"))) {
            redis.setSoTimeout((int) PATIENCE.toMillis());
            BufferedReader replies = new BufferedReader(new InputStreamReader(redis.getInputStream(), UTF_8));
            redis.getOutputStream().write(("AUTH " + HarnessToken.VALUE + "\r\nBLPOP jobs 0\r\n").getBytes(UTF_8));
            assertThat(replies.readLine()).isEqualTo("+OK");
            List<NetworkPath> fromFar =
                    List.of(new NetworkPath(far.id(), leader.id()), new NetworkPath(far.id(), near.id()));
            fromFar.forEach(path -> network.set(path, PathConditions.CUT));
            narrow(PathConditions.CUT);
            Ballast ballast = Ballast.write(cluster, 2 << 20);
            await().atMost(PATIENCE)
                    .during(Duration.ofSeconds(3))
                    .until(() -> !status(far).getServing());

            narrow(PathConditions.throttled(100_000));
            fromFar.forEach(path -> network.set(path, PathConditions.CLEAR));

            assertThat(replies.readLine()).as("the end of the connection").isNull();
            network.clear();
            ballast.delete();
        }
    }

    @Test
    void repeated_timeouts_are_reported_with_the_rate() {
        network.set(
                new NetworkPath(far.id(), leader.id()),
                request -> request == PeerRequest.APPEND ? new ReplyFault(ReplyFault.Kind.LOST, 0) : ReplyFault.NONE);
        Ballast.write(cluster, 16 << 10).delete();

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(status(leader).getTroublesList())
                        .anySatisfy(trouble -> {
                            assertThat(trouble.getKind()).isEqualTo(Trouble.Kind.LINK_SLOW);
                            assertThat(trouble.getMessage())
                                    .startsWith(far.id() + " is ")
                                    .contains("Mbit/s", "transfers have timed out");
                        }));
        await().atMost(PATIENCE).until(() -> leader.logTail(50).contains("A member catches up slowly: " + far.id()));

        network.clear();
        await().atMost(PATIENCE)
                .until(() -> status(leader).getTroublesList().stream()
                        .noneMatch(it -> it.getKind() == Trouble.Kind.LINK_SLOW));
    }

    @Test
    void a_large_answer_takes_as_long_as_its_link_needs() throws Exception {
        for (int i = 0; i < 200; i++) {
            var unused = operator.acquire(
                    LockRequest.of("large/" + "x".repeat(490) + i).withTtl(Duration.ofMinutes(10)));
        }
        PathConditions fiveSeconds = PathConditions.throttled(20_000);

        network.set(new NetworkPath(leader.id(), "harness"), fiveSeconds);
        try (HoldfastClient reader = client(leader.address().endpoint())) {
            assertThat(reader.list("large/", false)).hasSize(200);
        }

        narrow(fiveSeconds);
        assertThat(LockServiceGrpc.newBlockingStub(far.wire().channel())
                        .listLocks(ListLocksRequest.newBuilder()
                                .setPrefix("large/")
                                .setPageSize(200)
                                .build())
                        .getLocksList())
                .hasSize(200);
    }

    @Test
    @Tag("extended") // CI has ReplicationGateTest and RaftSnapshotIT
    void an_interrupted_snapshot_leaves_no_files_and_one_that_is_slow_is_not_deleted() throws Exception {
        Ballast ballast = Ballast.write(cluster, 2 << 20);
        List.of(leader, near).forEach(NarrowLinkIT::takeSnapshot);
        far.kill();
        far.wipe();
        narrow(PathConditions.throttled(50_000));
        far.start();
        await().atMost(PATIENCE).ignoreExceptions().until(() -> !pieces().isEmpty());
        Path interrupted = pieces().getFirst();

        leader.kill();
        leader.start();
        await().atMost(PATIENCE).ignoreExceptions().until(() -> !pieces().isEmpty() && !pieces().contains(interrupted));
        assertThat(interrupted).doesNotExist();

        Path slow = pieces().getFirst();
        for (int i = 0; i < 10; i++) {
            var unused = operator.acquire(LockRequest.of("between/" + i));
            takeSnapshot(cluster.leader());
        }
        assertThat(pieces()).containsExactly(slow);
        narrow(PathConditions.throttled(1_000_000));
        await().atMost(PATIENCE).until(() -> status(far).getServing());
        assertThat(pieces()).isEmpty();
        assertThat(cluster.leader().logTail(500)).doesNotContain("cannot be read");
        ballast.delete();
    }

    @Test
    @Tag("extended") // CI has KeptLogTest
    void a_follower_that_makes_progress_needs_one_snapshot() throws Exception {
        far.kill();
        Ballast.write(cluster, 17 << 20).delete(); // Ratis deletes only whole files of 16 MiB
        Ballast ballast = Ballast.write(cluster, 2 << 20);
        takeSnapshot(leader);
        long before = receivedSnapshots();
        narrow(PathConditions.throttled(20_000));
        far.start();
        await().atMost(PATIENCE).ignoreExceptions().until(() -> !pieces().isEmpty());

        for (int i = 0; i < 9; i++) {
            var unused = Ballast.write(cluster, 2 << 20);
            takeSnapshot(leader);
        }
        assertThat(pieces()).isNotEmpty();
        long goal = status(leader).getAppliedIndex();
        network.clear();

        await().atMost(PATIENCE).until(() -> status(far).getAppliedIndex() >= goal);
        await().atMost(PATIENCE).until(() -> status(far).getServing());
        assertThat(receivedSnapshots()).isEqualTo(before + 1);
        ballast.delete();
    }

    private long receivedSnapshots() {
        return far.logTail(Integer.MAX_VALUE)
                .lines()
                .filter(line -> line.contains("Continuing from the leader's snapshot"))
                .count();
    }

    @Test
    void a_follower_that_does_not_reach_another_one_does_not_become_the_leader() throws Exception {
        NetworkPath toOther = new NetworkPath(far.id(), near.id());
        network.set(toOther, PathConditions.CUT);
        assertThatThrownBy(() -> operator.admin().transferLeadership(Optional.of(far.id())))
                .hasMessageContaining(far.id() + " cannot reach the Raft port of " + near.id());
        network.clear();

        network.filterClientPort(toOther.back(), PortFilter.REJECT);
        assertThatThrownBy(() -> operator.admin().transferLeadership(Optional.of(far.id())))
                .hasMessageContaining(near.id() + " cannot reach the client port of " + far.id());

        assertThat(cluster.leader()).isEqualTo(leader);
    }

    private List<Path> pieces() throws IOException {
        try (Stream<Path> files = Files.walk(far.data().resolve("raft"), 3)) {
            return files.filter(it -> it.getParent().endsWith("tmp")).toList();
        }
    }

    private static void takeSnapshot(NodeProcess node) {
        var unused = ClusterServiceGrpc.newBlockingStub(node.wire().channel())
                .takeSnapshot(TakeSnapshotRequest.getDefaultInstance());
    }

    private int replyToOneByte(String port) throws IOException {
        try (Socket socket =
                new Socket(far.listens().host(), far.listens().otherPorts().get(port))) {
            socket.setSoTimeout(8_000); // before a port would close a silent connection
            socket.getOutputStream().write('P');
            return socket.getInputStream().read();
        }
    }

    private void narrow(PathConditions conditions) {
        List.of(leader, near).forEach(node -> network.set(new NetworkPath(node.id(), far.id()), conditions));
    }

    private static GetNodeStatusResponse status(NodeProcess node) {
        return node.wire().statusWithin(PATIENCE).orElseThrow();
    }

    private static HoldfastClient client(String endpoints) {
        return HoldfastClient.builder()
                .endpoints(List.of(endpoints.split(",", -1)))
                .accessToken(HarnessToken.VALUE)
                .timeout(Duration.ofSeconds(30))
                .build();
    }
}
