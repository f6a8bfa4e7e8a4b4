package io.holdfast.server.fuzz;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Generates native commands for many holders, waiters and locks. */
final class NativeLoad implements PriceInput.PortLoad {
    private static final LockName LOCK = new LockName(PriceInput.LOCK);
    private static final long LONG = PriceInput.LONG_SECONDS * MeteredTable.SECOND;
    private static final int SET = 128;

    private final Choices choices;
    private final MeteredTable table;
    private final IntFunction<String> texts;
    private final boolean hasSessions;
    private final String expiring;
    private final HoldTerms terms;
    private int owners;
    private long requests;

    NativeLoad(Choices choices, MeteredTable table) {
        this.choices = choices;
        this.table = table;
        this.texts = choices.texts("owners", 240);
        this.hasSessions = choices.pick("leases", "one-shot", "sessions").equals("sessions");
        this.expiring = choices.pick("expiring", "all", "older half", "newer half", "every other");
        HoldMode mode = switch (choices.pick("mode", "shared", "shared", "exclusive", "permits")) {
            case "shared" -> HoldMode.SHARED;
            case "exclusive" -> HoldMode.EXCLUSIVE;
            default -> new HoldMode.Permits(1, 1_000_000);
        };
        this.terms = new HoldTerms(mode, choices.sometimes("values") ? "v".repeat(4_096) : "", 0);
    }

    @Override
    public void prepare(int count) {
        String shape = choices.pick("locks", "one", "one", "behind a writer", "of one owner", "sets", "chain", "mesh");
        owners = switch (shape) {
            case "of one owner" -> 1;
            case "sets" -> 1 + count / SET;
            case "chain" -> Math.max(3, count / choices.number("width", 1, 20, 60));
            case "mesh" -> 2 + (int) Math.sqrt(count);
            default -> count;
        };
        table.submit(
                "native open", hasSessions ? owners + 1 : 0, i -> new Command.OpenSession(session(i), 0, ttl(i), ""));
        String step = "native " + shape;
        switch (shape) {
            case "one" -> table.submit(step, count, i -> acquire(i, LOCK, terms));
            case "behind a writer" ->
                table.submit(step, count, i -> acquire(i, LOCK, i == 0 ? HoldTerms.PLAIN : terms));
            case "of one owner" -> table.submit(step, count, i -> acquire(0, name(i), terms));
            case "sets" -> table.submit(step, owners, this::acquireAll);
            case "chain" -> {
                // Each owner waits for all locks of the one before it, which is a deadlock for the last.
                int width = Math.max(1, count / owners);
                table.submit(step, owners * width, i -> acquire(i % owners, name(i), HoldTerms.PLAIN));
                table.submit(step, owners * width, i -> {
                    int number = i / width;
                    return acquire(number, name((number + owners - 1) % owners + i % width * owners), terms);
                });
            }
            default -> {
                // All owners read the lock, and all but the first wait for many locks of the first.
                table.submit(step, owners, i -> acquire(i, LOCK, HoldTerms.SHARED));
                table.submit(step, owners, i -> acquire(0, name(1 + i), HoldTerms.PLAIN));
                table.submit(step, count, i -> acquire(1 + i % (owners - 1), name(1 + i / (owners - 1)), terms));
            }
        }
    }

    @Override
    public void act(int copies) {
        String action = choices.pick(
                "native",
                "acquire",
                "write",
                "acquire all",
                "give up",
                "give up all",
                "release",
                "release all",
                "renew",
                "renew sessions",
                "close",
                "convert",
                "hand off",
                "proclaim");
        String by = choices.pick("by", "first", "last", "oldest", "newest", "stranger");
        String target = choices.pick("target", "the lock", "the lock", "each", "neighbour");
        table.fill("native " + action, copies, i -> {
            int number = switch (by) {
                case "first" -> 0;
                case "last" -> owners - 1;
                case "oldest" -> i % owners;
                case "newest" -> owners - 1 - i % owners;
                default -> owners;
            };
            int lock = target.equals("each") ? i : target.equals("neighbour") ? Math.max(0, number - 1) : 0;
            return command(action, number, name(lock));
        });
    }

    private Command command(String action, int number, LockName name) {
        LeaseOwner owner = owner(number);
        // The request with which the owner got its set, if it has one.
        RequestIdentity first = new RequestIdentity.Identified(1, 1L + number, 0);
        return switch (action) {
            case "acquire" -> acquire(number, name, terms);
            case "write" -> acquire(number, name, HoldTerms.PLAIN);
            case "acquire all" -> acquireAll(number);
            case "give up" -> new Command.GiveUp(owner, name, first);
            case "give up all" -> new Command.GiveUpAll(owner, List.of(name), first);
            case "release" -> new Command.Release(owner, name, request(), Optional.empty());
            case "release all" ->
                new Command.ReleaseAll(
                        owner, IntStream.range(0, SET).mapToObj(this::name).toList(), request(), Optional.empty());
            case "renew" ->
                new Command.RenewHold(new LeaseOwner.OneShot(texts.apply(number)), name, Optional.empty(), LONG);
            case "renew sessions" ->
                new Command.RenewSessions(IntStream.range(number, number + 100)
                        .mapToObj(NativeLoad::session)
                        .toList());
            case "close" -> new Command.CloseSession(session(number));
            case "convert" -> new Command.Convert(owner, name, request(), Optional.empty(), HoldMode.SHARED);
            case "hand off" ->
                new Command.HandOff(owner, name, request(), Optional.empty(), owner(number + 1), ownTtl(number), "");
            default -> new Command.Proclaim(owner, name, request(), Optional.empty(), terms.value());
        };
    }

    private Command acquire(int number, LockName name, HoldTerms wanted) {
        return new Command.Acquire(owner(number), name, request(), ownTtl(number), LONG, "", wanted, false, "");
    }

    private Command acquireAll(int number) {
        List<RequestedLock> locks = IntStream.range(0, SET)
                .mapToObj(i -> new RequestedLock(name(i), terms))
                .toList();
        return new Command.AcquireAll(owner(number), locks, request(), ownTtl(number), LONG, "", false, "");
    }

    private RequestIdentity request() {
        return new RequestIdentity.Identified(1, ++requests, table.nowNanos());
    }

    private LockName name(int number) {
        return number == 0 ? LOCK : new LockName(texts.apply(number));
    }

    private LeaseOwner owner(int number) {
        return hasSessions ? new LeaseOwner.OfSession(session(number)) : new LeaseOwner.OneShot(texts.apply(number));
    }

    /** All these ids have the same hash code. */
    private static SessionId session(int number) {
        return new SessionId(1, (long) number << 32 | number);
    }

    private long ownTtl(int number) {
        return hasSessions ? 0 : ttl(number);
    }

    private long ttl(int number) {
        boolean expires = switch (expiring) {
            case "all" -> true;
            case "older half" -> number <= owners / 2;
            case "newer half" -> number > owners / 2;
            default -> number % 2 == 0;
        };
        return expires ? PriceInput.SHORT_SECONDS * MeteredTable.SECOND : LONG;
    }
}
