package io.holdfast.jepsen.sim.client;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.jepsen.history.Action;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Opens a session, acquires locks one after the other, releases some, and closes the session or stops without that. Its
 * requests are numbered.
 */
final class SessionScenario {
    private final SimulatedClient client;
    private final SessionId session;
    private final LeaseOwner.OfSession owner;
    private final long ttlNanos;

    /** It may hold these without knowing it. Another request would be answered with the old grant. */
    private final Set<String> uncertain = new HashSet<>();

    private int locksLeft;
    private long lastRequest;

    SessionScenario(SimulatedClient client) {
        this.client = client;
        this.session = new SessionId(client.random.any(), client.random.any());
        this.owner = new LeaseOwner.OfSession(session);
        this.ttlNanos = client.random.anyOf(client.behavior.ttlsNanos());
        this.locksLeft = (int) client.random.between(1, 3);
    }

    void start() {
        client.router.leaseTime(this::open, client::next);
    }

    private void open(long issuedAt) {
        Command open = new Command.OpenSession(session, issuedAt, ttlNanos, client.name());
        send(open, end -> {
            if (end instanceof SimulatedRouter.End.Answered<Outcome> it
                    && it.answer() instanceof Outcome.SessionOpened) {
                Command renewal = new Command.RenewSessions(List.of(session));
                acquireNext(new SimulatedLease(
                        client, client.lease(ttlNanos, it.sent()), renewal, List.of(), client::next));
            } else {
                client.next();
            }
        });
    }

    private void send(Command command, Consumer<SimulatedRouter.End<Outcome>> then) {
        client.router.send((store, as) -> store.submit(command, as), 0, then);
    }

    private RequestIdentity newTag() {
        lastRequest++;
        return new RequestIdentity.Numbered(lastRequest, lastRequest - 1);
    }

    private void acquireNext(SimulatedLease lease) {
        if (!lease.keepIfValid()) {
            return;
        }
        WantedLock wanted = client.random.anyOf(client.behavior.locks());
        boolean isHeld = uncertain.contains(wanted.lock())
                || lease.holds.stream().anyMatch(it -> it.lock().equals(wanted.lock()));
        if (locksLeft-- == 0 || isHeld) {
            client.host.after(client.random.between(0, ttlNanos), () -> finish(lease));
            return;
        }
        long wait = client.random.oneIn(3) ? 0 : client.random.between(1_000_000, 2 * ttlNanos);
        RequestedLock request = wanted.request();
        RequestIdentity tag = newTag();
        long call = client.invoke(Action.ACQUIRE, new SimulatedLease.Hold(wanted.lock(), wanted.mode(), 0));
        new SimulatedAcquire(
                        client,
                        List.of(call),
                        new Command.Acquire(
                                owner, request.name(), tag, ttlNanos, wait, client.name(), request.terms(), false, ""),
                        new Command.GiveUp(owner, request.name(), tag),
                        (token, its) -> {
                            if (lease.keepIfValid()) {
                                lease.holds.add(new SimulatedLease.Hold(wanted.lock(), wanted.mode(), token));
                            }
                            acquireLater(lease);
                        },
                        () -> {
                            uncertain.add(wanted.lock());
                            acquireLater(lease);
                        })
                .send(ttlNanos, wait);
    }

    private void acquireLater(SimulatedLease lease) {
        client.host.after(client.random.between(0, ttlNanos / 2), () -> acquireNext(lease));
    }

    private void finish(SimulatedLease lease) {
        if (!lease.keepIfValid()) {
            return;
        }
        if (client.random.oneIn(4)) {
            lease.abandon("died");
            client.next();
        } else if (lease.holds.isEmpty() || client.random.oneIn(2)) {
            lease.stop();
            end(lease.holds, new Command.CloseSession(session), client::next);
        } else {
            SimulatedLease.Hold last = lease.holds.removeLast();
            Command release = new Command.Release(
                    owner, new LockName(last.lock()), newTag(), Optional.of(new FencingToken(last.token())));
            end(List.of(last), release, () -> finish(lease));
        }
    }

    private void end(List<SimulatedLease.Hold> holds, Command command, Runnable then) {
        List<Long> calls =
                holds.stream().map(it -> client.invoke(Action.RELEASE, it)).toList();
        send(command, end -> {
            calls.forEach(call -> client.recordRelease(call, end));
            then.run();
        });
    }
}
