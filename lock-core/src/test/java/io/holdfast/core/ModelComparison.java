package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Compares the lock table, a replay of its log and the simple model. All get the same entries and are compared after
 * each one. A ledger checks the invariants.
 */
final class ModelComparison {
    /** One log entry. */
    record Entry(Position position, List<Command> commands) {}

    /** The model knows nothing about memory. {@link #checkBytes} and {@link MemoryLimitTest} cover that limit. */
    private static final List<Limit> LIMITS = Stream.of(Limit.values())
            .filter(it -> !it.name().startsWith("STORE_"))
            .toList();

    private static final long MILLI = 1_000_000;
    private static final int[] LEVELS = {1, FeatureLevel.NEWEST, 2};
    private static final long[] TTLS = {100, 100, 200, 300, 500, 700, 1_000, 3_000, 150, 100, 400, 2_000};
    private static final long[] WAITS = {0, 0, 50, 100, 150, 300, 1_000, 5_000, -1, -1, 250, 700};
    private static final long[] PAUSES = {1, 10, 40, 50, 99, 100, 101, 250, 500, 1_000, 1_500, 61_000};

    private final LockTable table;
    private final LockTable replay;
    private final NaiveLockService naive;
    private final InvariantLedger ledger = new InvariantLedger();
    private final EventReplay eventReplay;
    private final List<Entry> log = new ArrayList<>();
    private final List<Command> sent = new ArrayList<>();
    private final List<Command.Once> acquires = new ArrayList<>();
    private final Set<Command.Once> queuedOrGranted = new HashSet<>();
    private final Map<SessionId, Long> numbers = new HashMap<>();
    private final int[] generations = new int[5];
    private final List<String> story = new ArrayList<>();
    private final List<Command> entry = new ArrayList<>();
    private final Limits limits;
    private long index;
    private long now;
    private long requests;

    ModelComparison(Limits limits) {
        this.limits = limits;
        table = new LockTable(limits);
        replay = new LockTable(limits);
        naive = new NaiveLockService(limits);
        eventReplay = new EventReplay(limits);
    }

    void run(List<HistoryStep> steps) {
        try {
            for (HistoryStep step : steps) {
                take(step);
            }
            commit();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + "\nafter\n  " + String.join("\n  ", story), e);
        }
    }

    Limits limits() {
        return limits;
    }

    /** {@return the entries until now} */
    List<Entry> log() {
        return log;
    }

    /** {@return the commands until now} */
    List<Command> sent() {
        return sent;
    }

    private void take(HistoryStep step) {
        switch (step.kind()) {
            case PASS -> {
                commit();
                now += pause(step);
            }
            case TICK -> {
                commit();
                commitEntry();
            }
            default -> {
                command(step).ifPresent(entry::add);
                if (!step.joined()) {
                    commit();
                }
            }
        }
    }

    private void commit() {
        if (!entry.isEmpty()) {
            commitEntry();
        }
    }

    private void commitEntry() {
        index += 1 + index % 3; // log indexes can have gaps
        List<Command> commands = List.copyOf(entry);
        entry.clear();
        sent.addAll(commands);
        Position position = new Position(index, now, wallTimeMillis());
        story.add(position + " " + commands);
        log.add(new Entry(position, commands));
        List<Long> dueBefore = dueDeadlines();
        Optional<Outcome> standing = standing(commands);
        Applied got = table.apply(position, commands);
        story.add("    -> " + got.outcomes() + " " + got.events());
        CycleCheck.check(got, table);
        assertThat(CycleCheck.without(got)).isEqualTo(naive.apply(position, commands));
        assertThat(replay.apply(position, commands)).isEqualTo(got);
        // The model has confirmed these two refusals of a copy. The first request still has its outcome.
        standing.filter(it -> !(got.outcomes().get(0) instanceof Outcome.AlreadyAnswered))
                .filter(it -> !(got.outcomes().get(0) instanceof Outcome.OtherRequest))
                .ifPresent(it -> assertThat(withoutTimes(it))
                        .as("the state before")
                        .isEqualTo(withoutTimes(got.outcomes().get(0))));
        compare();
        eventReplay.see(got, naive.marks, table);
        account(got, commands);
        checkHolders();
        checkExpiry(dueBefore);
        checkCurrentOutcomes();
    }

    /** Two leaders in turn, one of them with a slow clock. */
    private long wallTimeMillis() {
        return 1_000_000 + now / MILLI - 150 * (index / 12 % 2);
    }

    /** Passes the results of an entry to the ledger in order: first the expiry, then each command. */
    private void account(Applied applied, List<Command> commands) {
        List<Event> events = applied.events();
        ledger.begin(applied.position());
        ledger.expired(events.subList(0, naive.marks.get(0)));
        for (int i = 0; i < commands.size(); i++) {
            ledger.ran(
                    commands.get(i),
                    applied.outcomes().get(i),
                    events.subList(naive.marks.get(i), naive.marks.get(i + 1)));
            boolean taken = switch (applied.outcomes().get(i)) {
                case Outcome.Queued it -> true;
                case Outcome.Granted it -> true;
                case Outcome.GrantedAll it -> true;
                default -> false;
            };
            if (taken && isAcquire(commands.get(i))) {
                queuedOrGranted.add((Command.Once) commands.get(i));
            }
        }
        if (limits.expiryBatch() > 1_000 || dueDeadlines().isEmpty()) {
            ledger.checkNothingIsDue();
            ledger.checkWaitersAreBlocked();
        }
    }

    /** Checks the current outcome of an acquire whose retry would find an unchanged state. */
    private Optional<Outcome> standing(List<Command> commands) {
        return commands.size() == 1
                        && now <= naive.clock
                        && dueDeadlines().isEmpty()
                        && isAcquire(commands.get(0))
                        && commands.get(0) instanceof Command.Once acquire
                        && queuedOrGranted.contains(acquire)
                        && !ledger.wasUsedAgain(acquire.owner())
                ? Optional.of(standing(acquire))
                : Optional.empty();
    }

    private static boolean isAcquire(Command command) {
        return command instanceof Command.Acquire || command instanceof Command.AcquireAll;
    }

    private Outcome standing(Command.Once command) {
        return switch (command) {
            case Command.Acquire acquire -> table.currentOutcome(acquire);
            case Command.AcquireAll all -> table.currentOutcome(all);
            default -> throw new AssertionError(command);
        };
    }

    /** The parts of an outcome that do not change when the lease is renewed. */
    private static Object withoutTimes(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Granted it ->
                List.of("granted", it.hold().token(), it.hold().terms());
            case Outcome.GrantedAll it ->
                List.of(
                        "granted",
                        it.token(),
                        it.holds().stream().map(HoldView::name).toList());
            case Outcome.Queued it -> List.of("queued", it.holder().map(HoldView::token));
            default -> outcome;
        };
    }

    /** The table and the model show the same state, and the replay has the same digest. */
    private void compare() {
        assertThat(table.locks("", "", Integer.MAX_VALUE, Integer.MAX_VALUE)).isEqualTo(naive.locks());
        assertThat(naive.sessions())
                .allSatisfy(it -> assertThat(table.session(it.session())).contains(it));
        assertThat(table.leaseCount()).isEqualTo(naive.leases.size());
        assertThat(table.nextDeadlineNanos()).isEqualTo(nextDeadline());
        assertThat(table.appliedIndex()).isEqualTo(index);
        assertThat(table.clockNanos()).isEqualTo(naive.clock);
        assertThat(table.featureLevel()).isEqualTo(naive.featureLevel);
        assertThat(replay.digest()).isEqualTo(table.digest());
        compareChecks();
        checkBytes();
        // I7: unused locks leave nothing behind except the limited histories.
        if (naive.claims.isEmpty() && naive.lockDelays.isEmpty()) {
            assertThat(table.locks("", "", 1, 0)).isEmpty();
        }
        assertThat(naive.rememberedRequests()).isLessThanOrEqualTo(limits.finishedRequests());
    }

    /** The running account of bytes is that of a table that is built from the same records. */
    private void checkBytes() {
        LockTable rebuilt = LockTable.restore(limits, replay.takeChanges().store(), replay.images());
        assertThat(table.bytes()).as("bytes").isEqualTo(rebuilt.bytes());
    }

    /** Checks each existing token, and one between. */
    private void compareChecks() {
        for (NaiveClaim claim : naive.claims) {
            if (claim.isHeld()) {
                for (long token : new long[] {claim.token, claim.token - 1}) {
                    assertThat(table.checkToken(claim.name, new FencingToken(token)))
                            .isEqualTo(naive.check(claim.name, new FencingToken(token)));
                }
            }
        }
    }

    /** I1, I2: the holders of a lock are compatible, and each token is derived from the index of its grant. */
    private void checkHolders() {
        for (LockView lock : table.locks("", "", Integer.MAX_VALUE, Integer.MAX_VALUE)) {
            if (lock.holders().isEmpty()) {
                assertThat(!lock.waiters().isEmpty() || !naive.lockDelays.isEmpty())
                        .isTrue();
                continue;
            }
            InvariantLedger.checkTogether(
                    lock.holders().stream().map(it -> it.terms().mode()).toList());
            assertThat(lock.holders())
                    .allSatisfy(hold ->
                            assertThat(hold.logIndex()).isEqualTo(hold.token().value() / FencingToken.PER_ENTRY));
        }
    }

    /** I4: an entry expires everything that is due, or a full batch. */
    private void checkExpiry(List<Long> dueBefore) {
        int left = dueDeadlines().size();
        int most = Math.max(0, dueBefore.size() - limits.expiryBatch());
        assertThat(left).isLessThanOrEqualTo(most);
    }

    private List<Long> dueDeadlines() {
        return deadlines().filter(it -> it <= now).boxed().toList();
    }

    /** The number of due leases, waits, lock-delays and revocations. */
    private LongStream deadlines() {
        return Stream.of(
                        naive.leases.stream().mapToLong(it -> it.deadline),
                        naive.lockDelays.stream().mapToLong(it -> it.until),
                        naive.revocations().mapToLong(it -> it.until),
                        naive.claims.stream().filter(it -> !it.isHeld()).mapToLong(it -> it.waitDeadline))
                .flatMapToLong(it -> it);
    }

    /** Reading the current outcome of an acquire changes nothing. */
    private void checkCurrentOutcomes() {
        String before = table.digest();
        acquires.forEach(this::standing);
        assertThat(table.digest()).isEqualTo(before);
    }

    private OptionalLong nextDeadline() {
        return deadlines().filter(it -> it != Long.MAX_VALUE).min();
    }

    // ---- from random numbers to commands

    /** The command for a step in the current state; empty if there is none. */
    Optional<Command> command(HistoryStep step) {
        return switch (step.kind()) {
            case ACQUIRE -> Optional.of(acquire(step));
            case ASK_AGAIN -> lastAcquireOf(step).map(it -> it);
            case GIVE_UP -> lastAcquireOf(step).map(ModelComparison::givingUp);
            case RELEASE ->
                Optional.of(new Command.Release(owner(step), name(step), request(step), token(step), permits(step)));
            case CONVERT ->
                Optional.of(new Command.Convert(
                        owner(step),
                        name(step),
                        request(step),
                        token(step),
                        step.c() < 6 ? HoldMode.EXCLUSIVE : HoldMode.SHARED));
            case PROCLAIM ->
                Optional.of(
                        new Command.Proclaim(owner(step), name(step), request(step), token(step), "v" + step.c() % 3));
            case HAND_OFF -> Optional.of(handOff(step));
            case REVOKE -> Optional.of(revoke(step));
            case ACQUIRE_ALL -> Optional.of(acquireAll(step));
            case RELEASE_ALL ->
                Optional.of(new Command.ReleaseAll(owner(step), names(step), request(step), token(step)));
            case RENEW -> Optional.of(renew(step));
            case OPEN ->
                Optional.of(new Command.OpenSession(
                        session(step, step.b() < 3),
                        issuedAt(step),
                        TTLS[step.a()] * MILLI,
                        "s" + step.who(),
                        step.c() > 8 ? "m" + step.b() : "",
                        step.c() > 5 ? "space" + step.who() % 2 : "",
                        principal(step)));
            case CLOSE -> Optional.of(new Command.CloseSession(session(step, false)));
            case RAISE -> Optional.of(new Command.RaiseFeatureLevel(LEVELS[step.a() % 3]));
            case LIMIT -> Optional.of(limit(step));
            case RESEND ->
                sent.isEmpty()
                        ? Optional.empty()
                        : Optional.of(sent.get((step.a() * 12 + step.b()) * 31 % sent.size()));
            case PASS, TICK -> Optional.empty();
        };
    }

    /** Either low enough to have an effect, or very high. */
    private Command.SetLimit limit(HistoryStep step) {
        Limit limit = LIMITS.get(step.a() % LIMITS.size());
        return new Command.SetLimit(
                limit,
                step.b() < 4 ? step.b() : limit.highest() - step.b(),
                new RequestIdentity.Identified(new RequestId(2, ++requests), issuedAt(step)));
    }

    private Command.Acquire acquire(HistoryStep step) {
        long wait = WAITS[step.b()];
        Command.Acquire acquire = new Command.Acquire(
                owner(step),
                name(step),
                request(step),
                TTLS[step.a()] * MILLI,
                wait < 0 ? Bounds.WAIT_FOREVER : wait * MILLI,
                "w" + step.who(),
                terms(name(step), step),
                step.a() == 7,
                principal(step));
        acquires.add(acquire);
        return acquire;
    }

    /** One of two principals, or none. Clients have principals only from a feature level on. */
    private String principal(HistoryStep step) {
        return table.featureLevel() < ReplayLevels.PRINCIPALS || step.b() % 3 == 0 ? "" : "p" + step.b() % 3;
    }

    /** Sometimes with a value or a lock-delay. */
    private static HoldTerms terms(LockName name, HistoryStep step) {
        String value = step.a() % 3 == 0 ? "v" + step.b() : "";
        long delay = (step.a() + step.b()) % 5 == 0 ? PAUSES[step.b() % 8] * MILLI : 0;
        return new HoldTerms(mode(name, step), value, delay);
    }

    /** One of the names is usually a semaphore, the others rarely. */
    private static HoldMode mode(LockName name, HistoryStep step) {
        if (name.value().equals("n2") ? step.c() > 1 : step.c() == 0) {
            int capacity = step.c() == 11 ? 2 : 3;
            return new HoldMode.Permits(1 + step.a() % capacity, capacity);
        }
        return step.c() < 6 ? HoldMode.EXCLUSIVE : HoldMode.SHARED;
    }

    /** Usually all permits, sometimes a part. */
    private static int permits(HistoryStep step) {
        return step.name() == 2 ? step.c() % 4 : step.c() == 0 ? 1 : 0;
    }

    private Command.AcquireAll acquireAll(HistoryStep step) {
        long wait = WAITS[step.b()];
        Command.AcquireAll all = new Command.AcquireAll(
                owner(step),
                names(step).stream()
                        .map(name -> new RequestedLock(name, terms(name, step)))
                        .toList(),
                request(step),
                TTLS[step.a()] * MILLI,
                wait < 0 ? Bounds.WAIT_FOREVER : wait * MILLI,
                "a" + step.who(),
                step.a() == 7,
                principal(step));
        acquires.add(all);
        return all;
    }

    /** Any owner, sometimes the holder itself. */
    private Command.HandOff handOff(HistoryStep step) {
        return new Command.HandOff(
                owner(step),
                name(step),
                request(step),
                token(step),
                owner((step.who() + 1 + step.c()) % 5),
                TTLS[step.a()] * MILLI,
                "h" + step.who());
    }

    /** One of the holders, sometimes none. */
    private Command.Revoke revoke(HistoryStep step) {
        List<NaiveClaim> holders = naive.holders(name(step));
        long token = step.a() % 4 == 0 || holders.isEmpty()
                ? ledger.greatestToken() + 1
                : holders.get(step.b() % holders.size()).token;
        return new Command.Revoke(
                name(step),
                new FencingToken(token),
                new RequestIdentity.Identified(new RequestId(1, ++requests), issuedAt(step)),
                step.c() < 4 ? 0 : PAUSES[step.c()] * MILLI,
                "r" + step.b() % 3,
                "");
    }

    /** Two names, or all. */
    private static List<LockName> names(HistoryStep step) {
        List<LockName> names = new ArrayList<>(List.of(new LockName("n0"), new LockName("n1"), new LockName("n2")));
        if (step.c() % 3 != 0) {
            names.remove(step.name());
        }
        return names;
    }

    private Optional<Command.Once> lastAcquireOf(HistoryStep step) {
        return acquires.stream()
                .filter(it -> it.owner().equals(owner(step)) && concerns(it, name(step)))
                .reduce((one, other) -> other);
    }

    private static Command givingUp(Command.Once acquire) {
        return acquire instanceof Command.AcquireAll all
                ? new Command.GiveUpAll(
                        all.owner(),
                        all.locks().stream().map(RequestedLock::name).toList(),
                        all.request())
                : new Command.GiveUp(acquire.owner(), acquire.name(), acquire.request());
    }

    private static boolean concerns(Command.Once acquire, LockName name) {
        return acquire instanceof Command.AcquireAll all
                ? all.locks().stream()
                        .anyMatch(requestedLock -> requestedLock.name().equals(name))
                : acquire.name().equals(name);
    }

    private Command renew(HistoryStep step) {
        if (owner(step) instanceof LeaseOwner.OneShot one) {
            long ttl = step.b() < 6 ? 0 : TTLS[step.b()] * MILLI;
            return new Command.RenewHold(one, name(step), token(step), ttl);
        }
        return new Command.RenewSessions(List.of(session(step, false), new SessionId(9, step.b())));
    }

    /** No token, the correct one, or a wrong one. */
    private Optional<FencingToken> token(HistoryStep step) {
        NaiveClaim held = naive.held(name(step), owner(step));
        return switch (step.a() % 4) {
            case 0 -> Optional.of(new FencingToken(ledger.greatestToken() + 1));
            case 1 -> Optional.ofNullable(held).map(it -> new FencingToken(it.token));
            default -> Optional.empty();
        };
    }

    private RequestIdentity request(HistoryStep step) {
        boolean numbered = owner(step) instanceof LeaseOwner.OfSession && step.b() % 3 != 0;
        if (!numbered) {
            return new RequestIdentity.Identified(new RequestId(1, ++requests), issuedAt(step));
        }
        long number = numbers.merge(session(step, false), 1L, Long::sum);
        return new RequestIdentity.Numbered(number, Math.max(0, number - 1 - step.a() % 4));
    }

    /** Usually the current time, sometimes much earlier, like a request that was delayed. */
    private long issuedAt(HistoryStep step) {
        return step.a() == 11 ? Math.max(0, now - 2_000 * MILLI) : step.a() == 10 && step.b() == 10 ? now + 1 : now;
    }

    private LeaseOwner owner(HistoryStep step) {
        return owner(step.who());
    }

    private LeaseOwner owner(int who) {
        return who < 3
                ? new LeaseOwner.OneShot("o" + who)
                : new LeaseOwner.OfSession(new SessionId(who, generations[who]));
    }

    private SessionId session(HistoryStep step, boolean another) {
        int who = Math.max(3, step.who());
        if (another) {
            generations[who]++;
        }
        return new SessionId(who, generations[who]);
    }

    private static LockName name(HistoryStep step) {
        return new LockName("n" + step.name());
    }

    /** A random time, the next deadline, or just before it. */
    private long pause(HistoryStep step) {
        OptionalLong next = nextDeadline();
        if (step.b() < 4 || next.isEmpty()) {
            return PAUSES[step.a()] * MILLI;
        }
        long exactly = Math.max(0, next.getAsLong() - now);
        return step.b() < 8 ? exactly : Math.max(0, exactly - 1);
    }
}
