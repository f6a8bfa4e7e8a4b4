package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Background;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Rounds;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.Lock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Freezes the leader, lets the other nodes continue, and reads from the old leader as fast as possible when it resumes.
 * It must never return outdated state, even in the milliseconds before it learns that it was deposed.
 *
 * <p>{@code -Dholdfast.rounds=200} repeats it as often as the project promises.
 */
@Tag("faults")
@OnSharedCluster
@Tag("extended") // CI has FrozenLeaderIT, and the rule linearizability in FaultRunIT
class DeposedLeaderIT {
    private static final Duration TTL = Duration.ofMinutes(5);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);
    private static final int READERS = 3;

    /** After this time, a resumed leader knows that it was deposed (measured: a few ms). */
    private static final Duration TIGHT = Duration.ofMillis(300);

    @Test
    void a_deposed_leader_returns_no_outdated_state_when_it_resumes(RealCluster cluster) throws Exception {
        int answered = 0;
        int rounds = Rounds.orElse(2);
        for (int round = 0; round < rounds; round++) {
            answered += round(cluster, round % 2 == 1);
        }
        System.out.printf("%d rounds, %d answers of deposed leaders, none stale%n", rounds, answered);
    }

    /**
     * {@return how many answers the old leader gave}
     *
     * @param isHeld whether the old leader knows a holder. Without leases, it needs no tick, and relies on heartbeats
     */
    private static int round(RealCluster cluster, boolean isHeld) throws Exception {
        NodeProcess old = cluster.leader();
        List<WireConnection> others =
                cluster.followers().stream().map(NodeProcess::wire).toList();
        var client = new WireClient(() -> others.getFirst());
        String name = Names.fresh("overtaken");
        WireGrant overtaken = client.mustAcquire(client.request(name, TTL, Duration.ZERO));
        // A stale read would repeat this earlier answer.
        assertThat(tokens(get(old, name))).containsExactly(overtaken.token());

        if (!isHeld) {
            client.send(client.releaseOf(overtaken));
            assertThat(get(old, name)).isEmpty();
        }

        old.pause();
        await().until(() -> cluster.presentLeader().isPresent());
        if (isHeld) {
            client.send(client.releaseOf(overtaken));
        }
        WireGrant present = client.mustAcquire(client.request(name, TTL, Duration.ZERO));

        AtomicBoolean isOver = new AtomicBoolean();
        AtomicInteger answers = new AtomicInteger();
        List<CompletableFuture<Void>> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            Supplier<Stream<Lock>> read = i == 0 ? () -> list(old, name) : () -> get(old, name);
            readers.add(Background.run(() -> {
                readTightly(read, present.token(), isOver, answers);
                return null;
            }));
        }
        old.resume();
        // The delay is part of the scenario. A reader ends early only if it has found a stale answer.
        await("an answer of the old leader")
                .pollDelay(TIGHT)
                .until(() -> answers.get() > 0 || readers.stream().anyMatch(CompletableFuture::isDone));
        isOver.set(true);
        for (CompletableFuture<Void> reader : readers) {
            reader.get();
        }
        assertThat(answers).as("answers of the old leader").hasPositiveValue();
        await().ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .untilAsserted(() -> assertThat(tokens(get(old, name))).containsExactly(present.token()));
        client.send(client.releaseOf(present));
        cluster.heal();
        return answers.get();
    }

    private static void readTightly(
            Supplier<Stream<Lock>> read, long token, AtomicBoolean isOver, AtomicInteger answers) {
        while (!isOver.get()) {
            try {
                assertThat(tokens(read.get()))
                        .as("asked after token %d was granted elsewhere", token)
                        .containsExactly(token);
                answers.incrementAndGet();
            } catch (StatusRuntimeException e) {
                // A failed read cannot be stale.
                Thread.onSpinWait();
            }
        }
    }

    private static List<Long> tokens(Stream<Lock> locks) {
        return locks.flatMap(lock -> lock.getHoldersList().stream())
                .map(hold -> hold.getToken())
                .toList();
    }

    private static Stream<Lock> get(NodeProcess node, String name) {
        var answer = node.wire()
                .locks(READ_TIMEOUT)
                .getLock(GetLockRequest.newBuilder().setName(name).build());
        return Stream.of(answer.getLock()).filter(lock -> answer.hasLock());
    }

    private static Stream<Lock> list(NodeProcess node, String name) {
        var answer = node.wire()
                .locks(READ_TIMEOUT)
                .listLocks(ListLocksRequest.newBuilder().setPrefix(name).build());
        return answer.getLocksList().stream();
    }
}
