package io.holdfast.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A store for tests: each command has its own entry, and the test controls the time. */
final class TestStore {
    static final Duration FOREVER = Duration.ofNanos(Bounds.WAIT_FOREVER);

    final LockTable table;
    final StoredSnapshot saved = new StoredSnapshot();
    private final Limits limits;
    private final List<KeyspaceType> keyspaces;
    private final List<ModelComparison.Entry> log = new ArrayList<>();
    private List<Event> events = List.of();
    private long index;
    private long nowNanos;

    /** The leader's wall clock, in ms; 0 if the entries have none. */
    long wallTimeMillis;

    private long requests;
    private long sessions;

    TestStore() {
        this(Limits.DEFAULT);
    }

    TestStore(Limits limits) {
        this(limits, List.of());
    }

    TestStore(Limits limits, List<KeyspaceType> keyspaces) {
        this(limits, keyspaces, new LockTable(limits, keyspaces));
    }

    private TestStore(Limits limits, List<KeyspaceType> keyspaces, LockTable table) {
        this.limits = limits;
        this.keyspaces = keyspaces;
        this.table = table;
    }

    /** An acquire that its client can repeat. */
    final class SentAcquire {
        final Command.Acquire command;
        Outcome answer;

        SentAcquire(Command.Acquire command) {
            this.command = command;
            this.answer = run(command);
        }

        Outcome again() {
            answer = run(command);
            return answer;
        }

        Outcome currentOutcome() {
            return table.currentOutcome(command);
        }

        HoldView hold() {
            return ((Outcome.Granted) currentOutcome()).hold();
        }

        long token() {
            return hold().token().value();
        }

        /** The token of its grant, which may have ended by now. */
        long grantedToken() {
            return currentOutcome() instanceof Outcome.Ended ended
                    ? ended.token().orElseThrow().value()
                    : token();
        }

        boolean holds() {
            return currentOutcome() instanceof Outcome.Granted;
        }

        boolean waits() {
            return currentOutcome() instanceof Outcome.Queued;
        }

        Outcome giveUp() {
            return run(new Command.GiveUp(command.owner(), command.name(), command.request()));
        }
    }

    /** The client of a session. It numbers its requests, and confirms answers when the test says so. */
    final class Client {
        final SessionId id = new SessionId(7, ++sessions);
        final LeaseOwner owner = new LeaseOwner.OfSession(id);
        final Outcome opened;
        long seenUpTo;
        private long number;

        Client(Duration ttl) {
            opened = run(new Command.OpenSession(id, nowNanos, ttl.toNanos(), "client " + id.low()));
        }

        SentAcquire tries(String name) {
            return asks(name, Duration.ZERO);
        }

        SentAcquire waits(String name) {
            return asks(name, FOREVER);
        }

        SentAcquire asks(String name, Duration wait) {
            return asks(name, wait, HoldTerms.PLAIN);
        }

        SentAcquire asks(String name, Duration wait, HoldTerms terms) {
            return new SentAcquire(
                    new Command.Acquire(owner, new LockName(name), request(), 0, wait.toNanos(), "", terms, false, ""));
        }

        Command.Release releasing(String name) {
            return new Command.Release(owner, new LockName(name), request(), Optional.empty());
        }

        Outcome release(String name) {
            return run(releasing(name));
        }

        Outcome renew() {
            return run(new Command.RenewSessions(List.of(id)));
        }

        Outcome close() {
            return run(new Command.CloseSession(id));
        }

        boolean lives() {
            return table.session(id).isPresent();
        }

        RequestIdentity request() {
            return new RequestIdentity.Numbered(++number, seenUpTo);
        }
    }

    Client session(Duration ttl) {
        return new Client(ttl);
    }

    SentAcquire tries(String name, String owner, Duration ttl) {
        return asks(name, owner, ttl, Duration.ZERO);
    }

    SentAcquire waits(String name, String owner, Duration ttl) {
        return asks(name, owner, ttl, FOREVER);
    }

    SentAcquire asks(String name, String owner, Duration ttl, Duration wait) {
        return new SentAcquire(asking(name, owner, ttl, wait));
    }

    /** Acquires in shared mode without waiting. */
    SentAcquire shares(String name, String owner, Duration ttl) {
        return new SentAcquire(asking(name, owner, ttl, Duration.ZERO, HoldTerms.SHARED));
    }

    /** Acquires in shared mode and waits. */
    SentAcquire waitsToShare(String name, String owner, Duration ttl) {
        return new SentAcquire(asking(name, owner, ttl, FOREVER, HoldTerms.SHARED));
    }

    /** Acquires on the given terms without waiting. */
    SentAcquire triesOn(HoldTerms terms, String name, String owner, Duration ttl) {
        return new SentAcquire(asking(name, owner, ttl, Duration.ZERO, terms));
    }

    /** Acquires on the given terms and waits. */
    SentAcquire waitsOn(HoldTerms terms, String name, String owner, Duration ttl) {
        return new SentAcquire(asking(name, owner, ttl, FOREVER, terms));
    }

    Command.Proclaim proclaiming(String name, String owner, String value) {
        return new Command.Proclaim(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty(), value);
    }

    Command.HandOff handingOff(String name, String owner, String to, Duration ttl) {
        return handingOff(name, new LeaseOwner.OneShot(owner), new LeaseOwner.OneShot(to), ttl);
    }

    Command.HandOff handingOff(String name, LeaseOwner owner, LeaseOwner to, Duration ttl) {
        return new Command.HandOff(owner, new LockName(name), request(), Optional.empty(), to, ttl.toNanos(), "");
    }

    Command.Revoke revoking(String name, long token, Duration grace) {
        return new Command.Revoke(
                new LockName(name),
                new FencingToken(token),
                (RequestIdentity.Identified) request(),
                grace.toNanos(),
                "to be rebooted",
                "alice");
    }

    TokenStatus check(String name, long token) {
        return table.checkToken(new LockName(name), new FencingToken(token));
    }

    /** An acquire of several locks in exclusive mode. */
    Command.AcquireAll acquiringAll(String owner, Duration ttl, Duration wait, String... names) {
        return new Command.AcquireAll(
                new LeaseOwner.OneShot(owner),
                Stream.of(names)
                        .map(name -> new RequestedLock(new LockName(name), HoldTerms.PLAIN))
                        .toList(),
                request(),
                ttl.toNanos(),
                wait.toNanos(),
                "",
                false,
                "");
    }

    Command.ReleaseAll releasingAll(String owner, String... names) {
        return new Command.ReleaseAll(
                new LeaseOwner.OneShot(owner),
                Stream.of(names).map(LockName::new).toList(),
                request(),
                Optional.empty());
    }

    /** Acquires permits of a semaphore without waiting. */
    SentAcquire takes(String name, String owner, int permits, int capacity, Duration ttl) {
        return new SentAcquire(
                asking(name, owner, ttl, Duration.ZERO, new HoldTerms(new HoldMode.Permits(permits, capacity))));
    }

    /** Acquires permits of a semaphore and waits. */
    SentAcquire waitsToTake(String name, String owner, int permits, int capacity, Duration ttl) {
        return new SentAcquire(
                asking(name, owner, ttl, FOREVER, new HoldTerms(new HoldMode.Permits(permits, capacity))));
    }

    /** Releases some permits. */
    Command.Release returning(String name, String owner, int permits) {
        return new Command.Release(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty(), permits);
    }

    /** An acquire that was not sent yet. */
    Command.Acquire asking(String name, String owner, Duration ttl, Duration wait) {
        return asking(name, owner, ttl, wait, HoldTerms.PLAIN);
    }

    Command.Acquire asking(String name, String owner, Duration ttl, Duration wait, HoldTerms terms) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner),
                new LockName(name),
                request(),
                ttl.toNanos(),
                wait.toNanos(),
                "",
                terms,
                false,
                "");
    }

    Command.Convert converting(String name, String owner, HoldMode mode) {
        return new Command.Convert(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty(), mode);
    }

    Outcome convert(String name, String owner, HoldMode mode) {
        return run(converting(name, owner, mode));
    }

    Command.Release releasing(String name, String owner) {
        return new Command.Release(new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty());
    }

    Outcome release(String name, String owner) {
        return run(releasing(name, owner));
    }

    Outcome release(String name, String owner, long token) {
        return run(new Command.Release(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.of(new FencingToken(token))));
    }

    Outcome renew(String name, String owner) {
        return renew(name, owner, Duration.ZERO);
    }

    /** Renews with another TTL; zero keeps the current one. */
    Outcome renew(String name, String owner, Duration ttl) {
        return run(new Command.RenewHold(
                new LeaseOwner.OneShot(owner), new LockName(name), Optional.empty(), ttl.toNanos()));
    }

    void pass(Duration duration) {
        nowNanos += duration.toNanos();
        tick();
    }

    Applied tick() {
        return runTogether(List.of());
    }

    /** Time passes without a tick, as between two entries or without a leader. */
    void passWithoutTick(Duration duration) {
        nowNanos += duration.toNanos();
    }

    Outcome run(Command command) {
        return runTogether(List.of(command)).outcomes().get(0);
    }

    Applied runTogether(List<Command> commands) {
        Position position = new Position(++index, nowNanos, wallTimeMillis);
        log.add(new ModelComparison.Entry(position, commands));
        Applied applied = table.apply(position, commands);
        events = applied.events();
        return applied;
    }

    /** {@return the events of the last entry} */
    List<Event> events() {
        return events;
    }

    /** {@return all commands in the order of the log} */
    List<Command> sent() {
        return log.stream().flatMap(entry -> entry.commands().stream()).toList();
    }

    /** {@return a store that has replayed the same log, like a restarted node} */
    TestStore restarted() {
        TestStore other = like(new LockTable(limits, keyspaces));
        log.forEach(entry -> other.table.apply(entry.position(), entry.commands()));
        return other;
    }

    /** Updates the snapshot. */
    Changes save() {
        Changes changes = table.takeChanges();
        saved.write(changes);
        return changes;
    }

    /** {@return a store that was restored from a snapshot of this one, like a restarted node} */
    TestStore restored() {
        save();
        TestStore other = like(saved.restore(limits, keyspaces));
        other.saved.records.putAll(saved.records);
        return other;
    }

    /** {@return a store that was restored from a backup of this one} */
    TestStore fromBackup() {
        TestStore other = like(LockTable.restore(limits, save().store().restored(), table.images(), keyspaces));
        other.saved.records.putAll(saved.records);
        return other;
    }

    private TestStore like(LockTable itsTable) {
        TestStore other = new TestStore(limits, keyspaces, itsTable);
        other.log.addAll(log);
        other.index = index;
        other.nowNanos = nowNanos;
        other.requests = requests;
        other.sessions = sessions;
        return other;
    }

    Optional<LockView> lock(String name) {
        return table.lock(new LockName(name), 100);
    }

    /** {@return the waiters of the lock in queue order} */
    List<String> queue(String name) {
        return lock(name).stream()
                .flatMap(lock -> lock.waiters().stream())
                .map(waiter -> waiter.owner().toString())
                .toList();
    }

    /** {@return a store of the newest feature level} */
    static TestStore raised() {
        return raised(Limits.DEFAULT);
    }

    static TestStore raised(Limits limits) {
        TestStore store = new TestStore(limits);
        store.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        return store;
    }

    /** {@return the holders of the lock in the order of their tokens} */
    List<String> holders(String name) {
        return lock(name).stream()
                .flatMap(lock -> lock.holders().stream())
                .map(hold -> hold.owner().toString())
                .toList();
    }

    /** {@return the first holder of the lock, if there is one} */
    Optional<String> holder(String name) {
        return lock(name).map(lock -> lock.holders().get(0).owner().toString());
    }

    boolean isEmpty() {
        return table.locks("", "", 1, 0).isEmpty()
                && table.leaseCount() == 0
                && table.nextDeadlineNanos().isEmpty();
    }

    long index() {
        return index;
    }

    RequestIdentity request() {
        return new RequestIdentity.Identified(new RequestId(0, ++requests), nowNanos);
    }
}
