package io.holdfast.jepsen.load;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.SessionKeepAlive;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * An application that holds a lock, a set or a session, and believes whatever the client library says about it. Its
 * locks are revoked and handed off meanwhile. It records only what it is told. Runs on one thread.
 */
final class HolderClient implements Consumer<StopSignal> {
    private static final Duration CHECK_PAUSE = Duration.ofMillis(100);

    private final String name;
    private final LoadPlan plan;
    private final HoldfastClient client;
    private final Recorder recorder;
    private final Random random;

    HolderClient(String name, LoadPlan plan, HoldfastClient client, Recorder recorder, Random random) {
        this.name = name;
        this.plan = plan;
        this.client = client;
        this.recorder = recorder;
        this.random = random;
    }

    @Override
    public void accept(StopSignal stop) {
        try {
            while (!stop.isSet()) {
                holdOnce(stop);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void holdOnce(StopSignal stop) throws InterruptedException {
        List<String> locks = new ArrayList<>(plan.locks());
        Collections.shuffle(locks, random);
        try {
            switch (random.nextInt(3)) {
                case 0 ->
                    hold(
                            "lock",
                            stop,
                            client.locks()
                                    .hold(LockRequest.of(locks.getFirst())
                                            .withTtl(plan.ttl())
                                            .withMaxWait(plan.ttl())));
                case 1 ->
                    hold(
                            "set",
                            stop,
                            client.locks()
                                    .holdAll(
                                            LockSetRequest.of(locks.get(0), locks.get(1))
                                                    .withTtl(plan.ttl())
                                                    .withMaxWait(plan.ttl()),
                                            RenewalTerms.PLAIN,
                                            (grant, reason) -> {}));
                default -> holdInSession(locks.getFirst(), stop);
            }
        } catch (HoldfastException e) {
            stop.pause(CHECK_PAUSE.toNanos()); // not granted, lost, or no leader
        }
    }

    private void hold(String kind, StopSignal stop, HeldLock lock) throws InterruptedException {
        try (lock) {
            Grant last = lock.grants().getLast();
            relyOn(kind, lock.grants(), lock::isHeld, random.nextLong(plan.ttl().toNanos() / 4), stop);
            switch (random.nextInt(3)) {
                case 0 -> revoke(last);
                case 1 -> handOff(last);
                default -> {
                    return;
                }
            }
            relyOn(kind, lock.grants(), lock::isHeld, 2 * plan.ttl().toNanos(), stop);
        }
    }

    private void holdInSession(String lock, StopSignal stop) throws InterruptedException {
        SessionInfo session = client.sessions().open(plan.ttl(), name);
        try (SessionKeepAlive alive = client.sessions().keepAlive(session, (id, reason) -> {})) {
            LockRequest request = LockRequest.of(lock)
                    .withOwner(new Owner.Session(session.id()))
                    .withMaxWait(plan.ttl());
            if (client.acquire(request) instanceof Acquisition.Granted granted) {
                List<Grant> grants = List.of(granted.grant());
                relyOn(
                        "session",
                        grants,
                        alive::isAlive,
                        random.nextLong(plan.ttl().toNanos() / 4),
                        stop);
                if (random.nextBoolean()) {
                    revoke(granted.grant());
                    relyOn("session", grants, alive::isAlive, 2 * plan.ttl().toNanos(), stop);
                }
            }
        }
        client.sessions().close(session.id());
    }

    /** With a grace period of a whole TTL, the holder stops in time even if it cannot reach the cluster. */
    private void revoke(Grant grant) throws InterruptedException {
        client.holds().revoke(grant.name(), grant.token(), plan.ttl(), "a fault run", name);
    }

    /** The next holder does not exist, so the lock is soon granted to a waiting client. */
    private void handOff(Grant grant) throws InterruptedException {
        var unused = client.holds()
                .handOff(
                        grant.name(), grant.owner(), OptionalLong.of(grant.token()), Owner.random(), CHECK_PAUSE, name);
    }

    /** Asks the library again and again, until it says no or the time is over. */
    private void relyOn(String kind, List<Grant> grants, BooleanSupplier isHeld, long nanos, StopSignal stop) {
        long end = System.nanoTime() + nanos;
        boolean answer;
        do {
            List<Long> calls = grants.stream()
                    .map(it -> recorder.invoke(
                            new RecordedCall(name, Action.RELY, it.name(), RecordedMode.EXCLUSIVE, it.token())))
                    .toList();
            answer = isHeld.getAsBoolean();
            for (long call : calls) {
                recorder.ended(call, answer ? Answer.YES : Answer.NO, kind);
            }
            stop.pause(answer ? CHECK_PAUSE.toNanos() : 0);
        } while (answer && System.nanoTime() - end < 0 && !stop.isSet());
    }
}
