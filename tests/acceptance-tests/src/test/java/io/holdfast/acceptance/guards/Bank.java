package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Steps.FAIL;
import static io.holdfast.acceptance.guards.Steps.PAUSE;
import static io.holdfast.acceptance.guards.Steps.claim;
import static io.holdfast.acceptance.guards.Steps.fenced;
import static io.holdfast.acceptance.guards.Steps.lock;
import static io.holdfast.acceptance.guards.Steps.lockUntilEnd;
import static io.holdfast.acceptance.guards.Steps.read;
import static io.holdfast.acceptance.guards.Steps.record;
import static io.holdfast.acceptance.guards.Steps.sql;
import static io.holdfast.acceptance.guards.Steps.store;
import static io.holdfast.acceptance.guards.Steps.transaction;
import static io.holdfast.acceptance.guards.Steps.write;

import io.holdfast.acceptance.guards.GuardDriver.Ending;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The accounts of one combination, the requests that change them, and the check of the result. Any thread can use it.
 *
 * <p>Money moves within two groups of accounts. The first group uses the token column, and the second one uses fenced
 * transactions if the database has them. Each request also writes its name into the ledger.
 */
final class Bank {
    static final Duration FROZEN_TTL = Duration.ofSeconds(5);

    private static final Duration STEADY_TTL = Duration.ofMinutes(10);
    private static final int GROUP_SIZE = 3;

    final Combination guard;

    private final GuardServers servers;
    private final List<Integer> accounts;
    private final String prefix;
    private final AtomicInteger lastRequest = new AtomicInteger();
    private final AtomicInteger explicitBlocks = new AtomicInteger();
    private final Queue<Finished> finished = new ConcurrentLinkedQueue<>();

    /** A request that has no amount is an unrelated write. */
    record Request(String entry, int from, int to, int amount, Set<String> allowedErrors, Run run) {}

    private record Finished(Request request, Ending ending) {}

    Bank(Combination guard, GuardServers servers) {
        this.guard = guard;
        this.servers = servers;
        accounts = Stream.generate(() -> servers.newAccount(guard.server()))
                .limit(2 * GROUP_SIZE)
                .toList();
        prefix = "bank-" + accounts.getFirst() + "/";
    }

    /** Runs a transfer or an unrelated write to its end. */
    void serve(GuardDriver driver, Random random) {
        String entry = prefix + lastRequest.incrementAndGet();
        int group = random.nextInt(2);
        int first = random.nextInt(GROUP_SIZE);
        int from = accounts.get(group * GROUP_SIZE + first);
        int to = accounts.get(group * GROUP_SIZE + (first + 1 + random.nextInt(GROUP_SIZE - 1)) % GROUP_SIZE);
        if (random.nextInt(3) == 0) {
            Object touch = sql("UPDATE accounts SET branch = branch + 1000000 WHERE id = " + from);
            finish(new Request(entry, from, to, 0, Set.of(""), driver.start(guard, touch, record(entry))));
            return;
        }
        int amount = 1 + random.nextInt(50);
        boolean fails = random.nextInt(4) == 0;
        Object[] end = fails ? new Object[] {FAIL} : new Object[0];
        Object[] work = guarded(from, to, moves(from, to, amount, entry));
        // A block inside the transaction is the form that Django's ATOMIC_REQUESTS and @Transactional lead to.
        Object program = switch (random.nextInt(guard.canName() ? 4 : 2)) {
            case 0 -> lock(names(from, to), STEADY_TTL, transaction(join(work, end)));
            case 1 -> transaction(join(new Object[] {lock(names(from, to), STEADY_TTL, work)}, end));
            case 2 -> transaction(join(new Object[] {untilEnd(from, to, work)}, end));
            default -> transaction(join(inTwoBlocks(from, to, amount, entry), end));
        };
        finish(new Request(entry, from, to, amount, Set.of(fails ? "Failed" : ""), driver.start(guard, program)));
    }

    private Object untilEnd(int from, int to, Object... body) {
        explicitBlocks.incrementAndGet();
        return lockUntilEnd(names(from, to), STEADY_TTL, Duration.ZERO, body);
    }

    /** {@return a transfer without a guard, so that only the lock protects it between its two blocks} */
    private Object[] inTwoBlocks(int from, int to, int amount, String entry) {
        return new Object[] {
            untilEnd(from, to, read(from), read(to)),
            untilEnd(from, to, store(from, -amount), store(to, amount), record(entry))
        };
    }

    int explicitBlocks() {
        return explicitBlocks.get();
    }

    /** Starts a transfer that pauses with its lock, either in its transaction after the reads, or before it. */
    Request startForFreeze(GuardDriver driver, int group, boolean isInTransaction) {
        String entry = prefix + lastRequest.incrementAndGet();
        int from = accounts.get(group * GROUP_SIZE);
        int to = accounts.get(group * GROUP_SIZE + 1);
        List<Object> moves = moves(from, to, 7, entry);
        if (isInTransaction) {
            moves.add(2, PAUSE);
        }
        // Only a fenced transaction that has begun the transaction can check the hold before the commit.
        Object[] work = guarded(from, to, moves);
        Object whole = usesColumn(from) ? transaction(work) : work[0];
        Object program = isInTransaction
                ? lock(names(from, to), FROZEN_TTL, whole)
                : lock(names(from, to), FROZEN_TTL, PAUSE, whole);
        return new Request(entry, from, to, 7, Set.of("LockLost"), driver.start(guard, program));
    }

    void finish(Request request) {
        finished.add(new Finished(request, request.run().awaitEnd()));
    }

    private boolean usesColumn(int account) {
        return !guard.isPostgres() || accounts.indexOf(account) < GROUP_SIZE;
    }

    private List<Object> moves(int from, int to, int amount, String entry) {
        return new ArrayList<>(
                usesColumn(from)
                        ? List.of(read(from), read(to), write(from, -amount), write(to, amount), record(entry))
                        : List.of(read(from), read(to), store(from, -amount), store(to, amount), record(entry)));
    }

    /** Shows the token for both accounts before the first read, in the order of their ids. */
    private Object[] guarded(int from, int to, List<Object> moves) {
        if (usesColumn(from)) {
            return join(new Object[] {claim(Math.min(from, to)), claim(Math.max(from, to))}, moves.toArray());
        }
        List<String> names = names(from, to);
        return new Object[] {fenced(names.get(0), fenced(names.get(1), moves.toArray()))};
    }

    private List<String> names(int from, int to) {
        return List.of(prefix + "accounts/" + Math.min(from, to), prefix + "accounts/" + Math.max(from, to));
    }

    private static Object[] join(Object[] first, Object[] second) {
        return Stream.concat(Stream.of(first), Stream.of(second)).toArray();
    }

    /** {@return what is wrong with the answers, the ledger and the balances, after all requests have ended} */
    List<String> faults() {
        List<String> faults = new ArrayList<>();
        List<String> ledger = servers.ledger(guard.server(), prefix);
        Map<Integer, Long> expected = new HashMap<>();
        for (Finished it : finished) {
            Request request = it.request();
            String error = it.ending().error();
            long entries = ledger.stream().filter(request.entry()::equals).count();
            if (!request.allowedErrors().contains(error)) {
                faults.add(request.entry() + " got " + it.ending());
            }
            if (entries != (error.isEmpty() ? 1 : 0)) {
                faults.add(
                        "%s ended with '%s', and is %d times in the ledger".formatted(request.entry(), error, entries));
            }
            expected.merge(request.from(), -entries * request.amount(), Long::sum);
            expected.merge(request.to(), entries * request.amount(), Long::sum);
        }
        for (int account : accounts) {
            long change = servers.change(guard.server(), account);
            if (change != expected.getOrDefault(account, 0L)) {
                faults.add("account %d has changed by %d, but the ledger says %s"
                        .formatted(account, change, expected.get(account)));
            }
        }
        return faults;
    }

    /** {@return the numbers of transfers, unrelated writes, rollbacks and refused late holders} */
    List<Long> counts() {
        return List.of(count("", true), count("", false), count("Failed", true), count("LockLost", true));
    }

    private long count(String error, boolean isTransfer) {
        return finished.stream()
                .filter(it -> it.ending().error().equals(error) && (it.request().amount() > 0) == isTransfer)
                .count();
    }
}
