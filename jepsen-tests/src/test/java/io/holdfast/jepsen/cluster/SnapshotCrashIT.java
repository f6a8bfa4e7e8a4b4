package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.Pauses;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Background;
import io.holdfast.jepsen.support.LeaseFlood;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Rounds;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.TakeSnapshotRequest;
import io.holdfast.v1.TakeSnapshotResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that die while snapshots are taken, the log is purged, and snapshots are sent. */
@Tag("faults")
@Tag("extended") // CI has RaftSnapshotIT and CheckpointTest
class SnapshotCrashIT {
    /** Together with the requests of {@link #takeSnapshots}: a snapshot is under way nearly all of the time. */
    static final String SETTINGS = """
            snapshot:
              log-bytes: 1MiB
              changes: 1000
              interval: 0s
              keep: 2
            """;

    private static final Duration LONG = Duration.ofHours(1);
    private static final int CLIENTS = 8;
    private static final int KEPT = 500;

    /** How long a node pauses at most in each step of writing, moving and deleting files. */
    private static final Duration PAUSE = Duration.ofMillis(30);

    private static final String FILLER = "x".repeat(200);

    private final Path folder = Path.of("target", "clusters", "snapshots-" + System.currentTimeMillis())
            .toAbsolutePath();

    @TempDir
    Path agents;

    private final ConcurrentLinkedQueue<WireGrant> acknowledged = new ConcurrentLinkedQueue<>();
    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicInteger snapshots = new AtomicInteger();

    @BeforeEach
    void patience() {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
        Awaitility.setDefaultPollInterval(Duration.ofMillis(20));
        Awaitility.setDefaultPollDelay(Duration.ZERO);
    }

    @Test
    void a_node_that_is_killed_at_any_moment_restarts_with_the_right_state_and_every_grant() throws Exception {
        long seed = Long.getLong("holdfast.seed", System.nanoTime());
        System.out.println("kills: -Dholdfast.seed=" + seed);
        var random = new Random(seed);
        try (RealCluster cluster = start()) {
            List<WireConnection> wires = Scenarios.wires(cluster);
            AtomicBoolean isOver = new AtomicBoolean();
            List<CompletableFuture<Integer>> load = Stream.concat(
                            Stream.<Supplier<Integer>>of(() -> takeSnapshots(wires, isOver)),
                            Stream.<Supplier<Integer>>generate(() -> () -> holdAndRelease(wires, isOver))
                                    .limit(CLIENTS))
                    .map(Background::run)
                    .toList();
            // Otherwise all nodes can be killed before the first snapshot has begun.
            awaitProgress();
            for (int kills = 0; kills < Rounds.orElse(3); ) {
                List<NodeProcess> victims = new ArrayList<>(cluster.nodes());
                Collections.shuffle(victims, random);
                victims = victims.subList(0, 1 + random.nextInt(3));
                for (NodeProcess victim : victims) {
                    // Any moment will do.
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(400)));
                    victim.kill();
                    kills++;
                }
                if (victims.size() == 1 && random.nextBoolean()) {
                    int before = grants.get();
                    await().until(() -> grants.get() > before + 300);
                }
                cluster.heal();
            }
            awaitProgress();
            isOver.set(true);
            assertThat(load).allSatisfy(client -> assertThat(client.join()).isPositive());

            assertSameState(cluster);
            assertAllHeld(wires);
            assertThat(cluster.complaints()).isEmpty();
            assertAllStepsHadPauses(cluster);
        }
    }

    @Test
    void a_snapshot_transfer_restarts_after_two_interruptions_and_a_leader_change() throws Exception {
        try (RealCluster cluster = start()) {
            var before = new LeaseFlood(cluster.leader().wire());
            before.acquire(100, LONG, i -> "before/" + i);
            NodeProcess behind = cluster.followers().getFirst();
            behind.kill();
            // More than a file of the log, in names that do not compress.
            var random = new Random(7);
            var meanwhile = new LeaseFlood(cluster.leader().wire());
            for (int part = 0; part < 3; part++) {
                String prefix = "meanwhile/" + part + "/";
                meanwhile.acquire(12_000, LONG, i -> prefix + incompressible(random));
            }
            for (NodeProcess node : cluster.nodes()) {
                if (node.isRunning()) {
                    var unused = snapshot(node.wire());
                }
            }
            await("the log begins later").until(() -> !hasFirstSegment(cluster.leader()));

            for (int i = 0; i < 2; i++) {
                startUntilTransfer(behind, () -> hasCaughtUp(behind, cluster));
                behind.kill();
            }
            startUntilTransfer(behind, () -> hasCaughtUp(behind, cluster));
            NodeProcess leader = cluster.leader();
            leader.kill();
            cluster.heal();

            assertSameState(cluster);
            assertThat(cluster.complaints()).isEmpty();
        }
    }

    /** Waits until the cluster has granted more locks and has taken another snapshot. */
    private void awaitProgress() {
        int grantsBefore = grants.get();
        int snapshotsBefore = snapshots.get();
        await("more grants").until(() -> grants.get() > grantsBefore + 100);
        await("another snapshot").until(() -> snapshots.get() > snapshotsBefore);
    }

    private RealCluster start() {
        return RealCluster.start(folder, 3, Pauses.in(ClassArchive.quickJava(), agents, PAUSE), SETTINGS);
    }

    /** If a step was renamed, its pause would have no effect. */
    private static void assertAllStepsHadPauses(RealCluster cluster) throws IOException {
        StringBuilder logs = new StringBuilder();
        for (NodeProcess node : cluster.nodes()) {
            logs.append(Files.readString(node.log()));
        }
        assertThat(logs)
                .contains(Pauses.STEPS.keySet().stream()
                        .map(step -> Pauses.NOTICE + step)
                        .toList());
    }

    private static void assertSameState(RealCluster cluster) {
        try {
            ReplicaIT.assertAgreement(cluster);
        } catch (ConditionTimeoutException | AssertionError e) {
            System.err.println(cluster.report());
            cluster.keepFolder();
            throw e;
        }
    }

    private void assertAllHeld(List<WireConnection> wires) {
        var client = new WireClient(wires::getFirst);
        assertThat(acknowledged)
                .isNotEmpty()
                .allSatisfy(grant -> assertThat(client.look(grant.request().getName())
                                .orElseThrow()
                                .getHolders(0)
                                .getToken())
                        .isEqualTo(grant.token()));
    }

    /** Runs one client, which holds some locks and releases the oldest. Returns its number of grants. */
    private int holdAndRelease(List<WireConnection> wires, AtomicBoolean isOver) {
        AtomicInteger turn = new AtomicInteger();
        var client = new WireClient(() -> wires.get(Math.floorMod(turn.getAndIncrement(), wires.size())));
        int mine = 0;
        for (; !isOver.get(); mine++) {
            acknowledged.add(client.mustAcquire(client.request(Names.fresh(FILLER), LONG, Duration.ZERO)));
            if (grants.incrementAndGet() > KEPT) {
                WireGrant oldest = acknowledged.poll();
                if (oldest != null) {
                    client.send(client.releaseOf(oldest));
                }
            }
        }
        return mine;
    }

    /** Returns how many were taken. */
    private int takeSnapshots(List<WireConnection> wires, AtomicBoolean isOver) {
        for (int i = 0; !isOver.get(); i++) {
            try {
                var unused = snapshot(wires.get(i % wires.size()));
                snapshots.incrementAndGet();
            } catch (StatusRuntimeException e) {
                // It is down just now.
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        }
        return snapshots.get();
    }

    static TakeSnapshotResponse snapshot(WireConnection wire) {
        return ClusterServiceGrpc.newBlockingStub(wire.channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .takeSnapshot(TakeSnapshotRequest.getDefaultInstance());
    }

    static String incompressible(Random random) {
        byte[] bytes = new byte[225];
        random.nextBytes(bytes);
        return java.util.HexFormat.of().formatHex(bytes);
    }

    static boolean hasFirstSegment(NodeProcess node) throws IOException {
        return fileNames(node, "current").stream()
                .anyMatch(name -> name.startsWith("log_0-") || name.equals("log_inprogress_0"));
    }

    /** Starts a node, and waits until it receives a part of a snapshot or no longer needs one. */
    static void startUntilTransfer(NodeProcess node, BooleanSupplier hasCaughtUp) throws IOException {
        // The parts of an earlier transfer stay until the node has started. Each transfer has a random name.
        List<String> earlier = fileNames(node, "tmp");
        node.start();
        await("a part of a snapshot")
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> !earlier.containsAll(fileNames(node, "tmp")) || hasCaughtUp.getAsBoolean());
    }

    /** {@return the names in one of the folders of Ratis, which a running node can delete at any time} */
    private static List<String> fileNames(NodeProcess node, String folder) throws IOException {
        try (Stream<Path> groups = Files.list(node.data().resolve("raft"))) {
            return groups.map(group -> group.resolve(folder).toFile().list())
                    .filter(Objects::nonNull)
                    .flatMap(Stream::of)
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of(); // the node has no data yet
        }
    }

    private static boolean hasCaughtUp(NodeProcess node, RealCluster cluster) {
        return cluster.presentLeader()
                .flatMap(NodeProcess::status)
                .flatMap(leader -> node.status().filter(it -> it.getAppliedIndex() >= leader.getAppliedIndex()))
                .isPresent();
    }
}
