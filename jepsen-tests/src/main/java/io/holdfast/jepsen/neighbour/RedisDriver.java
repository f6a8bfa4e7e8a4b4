package io.holdfast.jepsen.neighbour;

import static io.holdfast.jepsen.neighbour.DriverContext.list;
import static io.holdfast.jepsen.wire.RedisClientConnection.command;
import static java.util.Collections.nCopies;
import static java.util.Map.entry;

import io.holdfast.core.model.Bounds;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.RedisClientConnection;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Drives the Redis port. A watch is a subscription or a tracking client, and a waiter is a blocked pop. */
final class RedisDriver implements PortDriver {
    private static final int CONNECTIONS = ProductLimits.of("redis.max-connections") / 10;
    private static final int VALUE_BYTES = ProductLimits.of("redis.max-command-bytes") - 1_024;

    /** With about 14 units for each member, a union of so many sets stays within the budget. */
    private static final int SETS_PER_UNION = 10;

    static final Map<Factor, Integer> RAISED = Map.ofEntries(
            entry(Factor.CONNECTIONS, CONNECTIONS),
            entry(Factor.PIPELINE, Neighbour.PIPELINE),
            entry(Factor.SLOW_READERS, Neighbour.SLOW_READERS),
            entry(Factor.REQUEST_SIZE, VALUE_BYTES),
            entry(Factor.ANSWER_SIZE, ProductLimits.of("Budget.MAX_OUTPUT") / 4),
            entry(Factor.WORK, ProductLimits.of("Budget.MAX_WORK") / 20 / SETS_PER_UNION),
            entry(Factor.MISSING_RENEWALS, Neighbour.PIPELINE),
            entry(Factor.WATCHERS, CONNECTIONS),
            entry(Factor.IDLE_WATCHES, ProductLimits.of("redis.max-buffer-bytes") / 1_024),
            entry(Factor.EVENTS, ProductLimits.of("Budget.MAX_WORK") / 500),
            entry(Factor.NAME_SIZE, Bounds.MAX_NAME_BYTES),
            entry(Factor.EXPIRIES, ProductLimits.of("store-mib") * 200),
            entry(Factor.WAITERS, CONNECTIONS),
            entry(Factor.STORED_DATA, ProductLimits.of("store-mib")));

    /** Each variant of the work has a set whose members consist of other characters. */
    private static final List<String> ALPHABETS = List.of("123456789", "abcdefgh", "0123456789.e-", "AaBb");

    private static final int MEMBERS_PER_COMMAND = 1_000;
    private static final int MAX_MEMBER_LENGTH = 32;

    /** Releases the locks whose names are a prefix and a number, and tells the subscribers. */
    private static final String RELEASE_ALL = "for i = 1, tonumber(ARGV[3]) do local key = ARGV[2] .. (100000 + i)"
            + " redis.call('del', key) redis.call('publish', ARGV[1], key) end";

    private static final String RENEW = "if redis.call('get', KEYS[1]) == ARGV[1] then"
            + " return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";

    private static final String OWNER = "owner";
    private static final String TTL = Long.toString(Neighbour.TTL.toMillis());

    private final DriverContext context;

    RedisDriver(DriverContext context) {
        this.context = context;
    }

    @Override
    public PipelinedConnection open() throws IOException {
        return context.connect(new RedisClientConnection(context.traffic()));
    }

    private static WireRequest lock(String key, Duration ttl) {
        return command("SET", key, OWNER, "NX", "PX", Long.toString(ttl.toMillis()));
    }

    private String call(PipelinedConnection connection, WireRequest request) throws IOException {
        return connection.call(request, context.timeout()).toStringUtf8();
    }

    @Override
    public void acquire(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        if (!call(connection, lock(context.name(name), ttl)).equals("+OK")) {
            throw new IOException("a free lock was not granted");
        }
    }

    @Override
    public boolean renew(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        return call(connection, command("PEXPIRE", context.name(name), Long.toString(ttl.toMillis())))
                .equals(":1");
    }

    @Override
    public boolean renewByScript(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        return call(connection, command("EVAL", RENEW, "1", context.name(name), OWNER, Long.toString(ttl.toMillis())))
                .equals(":1");
    }

    @Override
    public WireRequest ping() {
        return command("PING");
    }

    @Override
    public void release(PipelinedConnection connection, String name) throws IOException {
        var unused = call(connection, command("DEL", context.name(name)));
    }

    @Override
    public void startWaiting(PipelinedConnection connection, Duration ttl) throws IOException {
        connection.send(listeners(Factor.WAITERS, 0, 1));
    }

    @Override
    public void prepare(PipelinedConnection connection) throws IOException {
        context.run(connection, lock(context.name("busy"), Neighbour.TTL));
        int bytes = context.amount(Factor.ANSWER_SIZE);
        int piece = Math.min(bytes, VALUE_BYTES);
        context.run(connection, bytes / piece, i -> command("APPEND", context.name("answer"), "v".repeat(piece)));
        int perCommand = Math.min(context.amount(Factor.WORK), MEMBERS_PER_COMMAND);
        Random random = new Random(context.prefix().hashCode());
        for (int set = 0; set < ALPHABETS.size(); set++) {
            List<String> start = List.of("SADD", context.name("set-" + set));
            String alphabet = ALPHABETS.get(set);
            context.run(
                    connection,
                    context.amount(Factor.WORK) / perCommand,
                    i -> joined(start, list(0, perCommand, member -> word(random, alphabet))));
        }
    }

    private static String word(Random random, String alphabet) {
        return random.ints(1 + random.nextInt(MAX_MEMBER_LENGTH), 0, alphabet.length())
                .mapToObj(i -> alphabet.substring(i, i + 1))
                .collect(Collectors.joining());
    }

    private static WireRequest joined(List<String> start, List<String> rest) {
        return command(Stream.concat(start.stream(), rest.stream()).toList());
    }

    @Override
    public WireRequest store(int number, int bytes) {
        return command("SET", context.name("data-" + number), "v".repeat(bytes));
    }

    @Override
    public List<WireRequest> batch(Factor kind, int variant) {
        int count = context.amount(Factor.PIPELINE);
        return switch (kind) {
            case REQUEST_SIZE ->
                nCopies(count, command("SET", context.name("request"), "v".repeat(context.amount(kind))));
            case ANSWER_SIZE -> nCopies(count, command("GET", context.name("answer")));
            case WORK ->
                nCopies(count, variant % 2 == 0 ? readOnlyWork(variant) : workOfHolder(variant, SETS_PER_UNION));
            default -> nCopies(count * context.amount(kind), command("PEXPIRE", context.name("gone"), TTL));
        };
    }

    private WireRequest readOnlyWork(int set) {
        return joined(
                List.of("EVAL_RO", "return #redis.call('sunion', unpack(KEYS))", "" + SETS_PER_UNION),
                nCopies(SETS_PER_UNION, context.name("set-" + set)));
    }

    /**
     * {@return a script that unites copies of a set; it looks like a renewal, because it names a lock and its owner}
     */
    private WireRequest workOfHolder(int set, int copies) {
        List<String> words = new ArrayList<>(List.of(
                "EVAL", "return #redis.call('sunion', unpack(KEYS, 2))", "" + (1 + copies), context.name("busy")));
        words.addAll(nCopies(copies, context.name("set-" + set)));
        words.add(OWNER);
        return command(words);
    }

    /**
     * Stores a set, and returns a script of a holder whose work exceeds the budget of a log entry by a fifth. Long
     * members keep its time low.
     */
    WireRequest prepareScriptOfOneEntry(PipelinedConnection connection) throws IOException {
        int copies = 100;
        int memberBytes = 240;
        int workPerMember = 10 + memberBytes / 8;
        int members = ProductLimits.of("EntryBudget.MAX_WORK") * 6 / 5 / copies / workPerMember;
        context.run(connection, lock(context.name("busy"), Neighbour.TTL));
        context.run(connection, members, i -> command("SADD", context.name("set-0"), i + "m".repeat(memberBytes)));
        return workOfHolder(0, copies);
    }

    @Override
    public int perConnection(Factor factor) {
        return factor == Factor.IDLE_WATCHES ? 1_000 : 1;
    }

    @Override
    public List<WireRequest> listeners(Factor factor, int first, int count) {
        return list(first, count, i -> switch (factor) {
            case WATCHERS ->
                i % 2 == 0
                        ? command("SUBSCRIBE", context.name("events"))
                        : command("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", context.name("events/"));
            case IDLE_WATCHES -> command("PSUBSCRIBE", context.longName("idle", i + "*"));
            default -> command("BLPOP", context.name("queue"), "0");
        });
    }

    @Override
    public WireRequest acquireMany(PipelinedConnection connection, int generation) throws IOException {
        int count = context.amount(Factor.EVENTS);
        String name = context.longName("events", generation + "-100000");
        String start = name.substring(0, name.length() - "100000".length());
        context.run(connection, count, i -> lock(start + (100_001 + i), Neighbour.TTL));
        return command("EVAL", RELEASE_ALL, "0", context.name("events"), start, Integer.toString(count));
    }

    @Override
    public void startExpiring(PipelinedConnection connection, int first, int count, Duration ttl) throws IOException {
        context.run(connection, count, i -> lock(context.name("events/expiring-" + (first + i)), ttl));
    }

    @Override
    public void cleanUp(PipelinedConnection connection, int stored) throws IOException {
        context.run(connection, stored, i -> command("DEL", context.name("data-" + i)));
        context.run(connection, ALPHABETS.size(), i -> command("DEL", context.name("set-" + i)));
        context.run(connection, command("DEL", context.name("answer"), context.name("request"), context.name("busy")));
    }
}
