package io.holdfast.jepsen.sim.client;

import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaiterView;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Acquires one lock, or several as a set, with a lease of its own. After some time it releases them or stops without a
 * release. A single lock can also be handed off, or converted to another mode.
 */
final class LockScenario {
    /** The start of the labels of sets. If one lock of a set is revoked, the history cannot show it. */
    static final String SET_LABEL = "set of ";

    private final SimulatedClient client;
    private final List<WantedLock> wanted;
    private final boolean isSet;
    private final long ttlNanos;

    private LockScenario(SimulatedClient client, List<WantedLock> wanted) {
        this.client = client;
        this.wanted = wanted;
        this.isSet = wanted.size() > 1;
        this.ttlNanos = client.random.anyOf(client.behavior.ttlsNanos());
    }

    static LockScenario single(SimulatedClient client) {
        return new LockScenario(client, List.of(client.random.anyOf(client.behavior.locks())));
    }

    static LockScenario set(SimulatedClient client) {
        Map<String, WantedLock> byName = new LinkedHashMap<>();
        for (WantedLock lock : client.behavior.locks()) {
            if (lock.mode().kind() != RecordedMode.Kind.PERMITS && (byName.size() < 2 || client.random.oneIn(3))) {
                byName.put(lock.lock(), new WantedLock(lock.lock(), RecordedMode.EXCLUSIVE, 0));
            }
        }
        return byName.size() < 2 ? single(client) : new LockScenario(client, List.copyOf(byName.values()));
    }

    void start() {
        client.router.leaseTime(this::acquire, client::next);
    }

    private List<LockName> names() {
        return wanted.stream().map(lock -> new LockName(lock.lock())).toList();
    }

    private void acquire(long issuedAt) {
        long wait = client.random.oneIn(3) ? 0 : client.random.between(1_000_000, 2 * ttlNanos);
        LeaseOwner owner = client.owner();
        RequestIdentity tag = client.newTag(issuedAt);
        RequestedLock first = wanted.getFirst().request();
        Command.Once acquire = isSet
                ? new Command.AcquireAll(
                        owner,
                        wanted.stream().map(WantedLock::request).toList(),
                        tag,
                        ttlNanos,
                        wait,
                        SET_LABEL + client.name(),
                        false,
                        "")
                : new Command.Acquire(
                        owner, first.name(), tag, ttlNanos, wait, client.name(), first.terms(), false, "");
        Command.Once giveUp =
                isSet ? new Command.GiveUpAll(owner, names(), tag) : new Command.GiveUp(owner, first.name(), tag);
        List<Long> calls = wanted.stream()
                .map(lock -> client.invoke(Action.ACQUIRE, new SimulatedLease.Hold(lock.lock(), lock.mode(), 0)))
                .toList();
        BiConsumer<Long, LocalLease> granted = (token, lease) -> {
            if (wanted.getFirst().mode().kind() == RecordedMode.Kind.SHARED && client.random.oneIn(4)) {
                reuseForExclusive(owner, first.name(), tag);
            }
            hold(
                    wanted.stream()
                            .map(lock -> new SimulatedLease.Hold(lock.lock(), lock.mode(), token))
                            .toList(),
                    lease);
        };
        new SimulatedAcquire(client, calls, acquire, giveUp, granted, client::next).send(ttlNanos, wait);
    }

    /** Asks for the exclusive lock with the tag of a shared acquire, as a program does whose key is a job id. */
    private void reuseForExclusive(LeaseOwner owner, LockName name, RequestIdentity tag) {
        Command acquire = new Command.Acquire(owner, name, tag, ttlNanos, 0, client.name());
        long call = client.invoke(Action.ACQUIRE, new SimulatedLease.Hold(name.value(), RecordedMode.EXCLUSIVE, 0));
        client.router.<Outcome>send((store, as) -> store.submit(acquire, as), 0, end -> {
            if (end instanceof SimulatedRouter.End.Answered<Outcome> it
                    && it.answer() instanceof Outcome.Granted granted) {
                client.recordGrant(call, granted.hold().token().value(), client.lease(ttlNanos, it.sent()));
            } else {
                client.recorder.ended(call, Answer.FAILED, "the tag of another request");
            }
        });
    }

    private void hold(List<SimulatedLease.Hold> holds, LocalLease granted) {
        Command renewal = new Command.RenewHold(client.owner(), names().getFirst(), token(holds.getFirst()), 0);
        SimulatedLease lease = new SimulatedLease(client, granted, renewal, holds, client::next);
        long work = client.random.between(0, client.random.oneIn(3) ? 3 * ttlNanos : ttlNanos / 4);
        client.host.after(work, () -> {
            if (lease.keepIfValid()) {
                finish(lease, holds.getFirst());
            }
        });
    }

    private static Optional<FencingToken> token(SimulatedLease.Hold hold) {
        return Optional.of(new FencingToken(hold.token()));
    }

    private void finish(SimulatedLease lease, SimulatedLease.Hold hold) {
        int choice = (int) client.random.between(1, 20);
        if (choice <= 3) {
            lease.abandon("died");
            client.next();
            return;
        }
        lease.stop();
        if (isSet || choice > 7) {
            release(lease.holds);
        } else if (choice <= 5 && hold.mode().kind() != RecordedMode.Kind.PERMITS) {
            convert(hold);
        } else {
            handOff(hold);
        }
    }

    private void release(List<SimulatedLease.Hold> holds) {
        Optional<FencingToken> token = token(holds.getFirst());
        List<Long> calls =
                holds.stream().map(it -> client.invoke(Action.RELEASE, it)).toList();
        client.submit(
                tag -> isSet
                        ? new Command.ReleaseAll(client.owner(), names(), tag, token)
                        : new Command.Release(client.owner(), names().getFirst(), tag, token),
                end -> {
                    calls.forEach(call -> client.recordRelease(call, end));
                    client.next();
                });
    }

    /** Changes an exclusive hold to a shared one, or back. The history shows a release and an acquire. */
    private void convert(SimulatedLease.Hold hold) {
        RecordedMode mode =
                hold.mode().kind() == RecordedMode.Kind.SHARED ? RecordedMode.EXCLUSIVE : RecordedMode.SHARED;
        long release = client.invoke(Action.RELEASE, hold);
        long acquire = client.invoke(Action.ACQUIRE, new SimulatedLease.Hold(hold.lock(), mode, 0));
        client.submit(
                tag -> new Command.Convert(client.owner(), names().getFirst(), tag, token(hold), WantedLock.core(mode)),
                end -> {
                    client.recordRelease(release, end);
                    // A revocation continues: its holder does not rely on the new mode.
                    if (end instanceof SimulatedRouter.End.Answered<Outcome> it
                            && it.answer() instanceof Outcome.Granted granted
                            && granted.hold().notice().isEmpty()) {
                        long token = granted.hold().token().value();
                        LocalLease lease = client.lease(ttlNanos, it.sent());
                        client.recordGrant(acquire, token, lease);
                        hold(List.of(new SimulatedLease.Hold(hold.lock(), mode, token)), lease);
                        return;
                    }
                    boolean isUnchanged = end instanceof SimulatedRouter.End.Answered<Outcome> it
                            && (it.answer() instanceof Outcome.NotAlone || it.answer() instanceof Outcome.NotHeld);
                    client.recorder.ended(acquire, isUnchanged ? Answer.FAILED : Answer.UNKNOWN, "not converted");
                    client.next();
                });
    }

    /** Hands the lock off to the first waiting client; releases it if there is none. */
    private void handOff(SimulatedLease.Hold hold) {
        LockName name = names().getFirst();
        client.router.send((store, as) -> store.read(table -> table.lock(name, 1), as), 0, end -> {
            List<WaiterView> waiters = end instanceof SimulatedRouter.End.Answered<Optional<LockView>> it
                    ? it.answer().map(LockView::waiters).orElse(List.of())
                    : List.of();
            if (waiters.isEmpty()) {
                release(List.of(hold));
            } else {
                handOff(hold, waiters.getFirst());
            }
        });
    }

    private void handOff(SimulatedLease.Hold hold, WaiterView to) {
        long release = client.invoke(Action.RELEASE, hold);
        // If the other client no longer waits, it holds the lock until the lease ends, and does not know it.
        long acquire =
                client.recorder.invoke(new RecordedCall(to.label(), Action.ACQUIRE, hold.lock(), hold.mode(), 0));
        client.submit(
                tag -> new Command.HandOff(
                        client.owner(), names().getFirst(), tag, token(hold), to.owner(), ttlNanos, to.label()),
                end -> {
                    client.recordRelease(release, end);
                    client.recorder.ended(acquire, Answer.UNKNOWN, "was handed the lock");
                    client.next();
                });
    }
}
