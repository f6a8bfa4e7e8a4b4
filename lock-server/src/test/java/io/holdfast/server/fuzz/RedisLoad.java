package io.holdfast.server.fuzz;

import io.holdfast.core.command.Command;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates every Redis command for large values: alone, in a transaction, or deep in a script. */
final class RedisLoad implements PriceInput.PortLoad {
    /** The default of {@code redis.max-command-bytes}. */
    static final int COMMAND_BYTES = 64 << 10;

    /** K stands for the key, M for a member, X for a text that is no member, and P for a pattern. */
    private static final List<String> WORDS = List.of(
            "K",
            "K",
            "M",
            "M",
            "X",
            "P",
            "0",
            "0",
            "1",
            "-1",
            "-1",
            "9000",
            "-9000",
            "-inf",
            "+inf",
            "left",
            "px",
            "match",
            "count",
            "withscores",
            "limit",
            "byscore",
            "rev",
            PriceInput.LOCK);

    /** Valid forms that random words would rarely find. */
    private static final List<String> FORMS = List.of(
            "scan 0 match P count 9000",
            "scan 0 count 9000 type X",
            "hscan K 0 match P",
            "sscan K 0 match P",
            "zscan K 0 match P",
            "keys P",
            "lrange K 0 -1",
            "lrem K 0 X",
            "lpos K X",
            "linsert K before X M",
            "lmove K K left right",
            "lpush K M",
            "ltrim K 1 -1",
            "zrange K 0 -1 withscores",
            "zrange K 9000 9000",
            "zrangebyscore K -inf +inf limit 9000 1",
            "zcount K -inf +inf",
            "zrank K M",
            "zadd K X M",
            "zincrby K X M",
            "zunionstore X 2 K K",
            "zinter 2 K K withscores",
            "zdiff 2 K K",
            "zrangestore X K 0 -1",
            "zrangebylex K - +",
            "zrandmember K -9000 withscores",
            "hrandfield K -9000 withvalues",
            "hincrbyfloat K M X",
            "incrbyfloat X 1e4900",
            "setrange K 9000 X",
            "lcs K K idx",
            "sunion K K",
            "sinter K K",
            "sdiff K K",
            "sunionstore X K",
            "sintercard 2 K K",
            "srandmember K -9000",
            "append K X",
            "set K X px 9000",
            "set lock1 X nx px 9000",
            "rename K X",
            "copy K X replace",
            "mget M",
            "del M");

    private final Choices choices;
    private final MeteredTable table;
    private final IntFunction<String> members;
    private final boolean isRestricted;
    private String key = "text";
    private int count = 1;

    RedisLoad(Choices choices, MeteredTable table) {
        this.choices = choices;
        this.table = table;
        this.members = choices.texts("members", 60_000);
        this.isRestricted = choices.sometimes("permissions");
    }

    @Override
    public void prepare(int wanted) {
        String type = choices.pick("data", "text", "list", "hash", "set", "zset", "keys", "waiters");
        int length = members.apply(0).length();
        key = choices.sometimes("long key") ? type + "x".repeat(choices.number("key length", 400, 4_000)) : type;
        count = Math.min(wanted, (type.equals("keys") ? 24 << 20 : 3 << 20) / length);
        if (choices.sometimes("notifications")) {
            table.submit("redis setting", encode(List.of("holdfast.notifications", "KEAmn")));
            table.submit("redis setting", encode(List.of("holdfast.tracking")));
        }
        String step = "redis fill " + type;
        String ttl = Integer.toString(PriceInput.SHORT_SECONDS);
        switch (type) {
            case "keys" -> table.submit(step, count, i -> command(List.of("set", members.apply(i), "v", "ex", ttl)));
            case "waiters" ->
                table.submit(
                        step,
                        count,
                        i -> command(List.of("holdfast.wait", "client" + i, "0", "blpop", key, members.apply(i), "0")));
            case "text" ->
                table.submit(step, command(List.of("set", key, "7".repeat(Math.min(count * length, 60_000)))));
            default -> {
                int each = Math.clamp(20_000 / length, 1, 200);
                table.submit(step, Math.ceilDiv(count, each), i -> command(add(type, i * each, each)));
            }
        }
    }

    private List<String> add(String type, int from, int each) {
        String name = switch (type) {
            case "list" -> "rpush";
            case "hash" -> "hset";
            case "set" -> "sadd";
            default -> "zadd";
        };
        List<String> words = new ArrayList<>(List.of(name, key));
        for (int i = from; i < Math.min(count, from + each); i++) {
            if (type.equals("zset")) {
                words.add(choices.pick("scores", "1", "0.1", "1e-300"));
            }
            words.add(members.apply(i));
            if (type.equals("hash")) {
                words.add("1");
            }
        }
        return words;
    }

    @Override
    public void act(int copies) {
        List<String> template = template();
        IntFunction<List<String>> words =
                i -> template.stream().map(it -> word(it, i)).toList();
        int bytes = ReplicatedKeyspace.encode(words.apply(0)).length();
        if (bytes > COMMAND_BYTES) {
            return;
        }
        int room = (COMMAND_BYTES - bytes) / (word(template.getLast(), 0).length() + 8);
        int more = Math.min(room, choices.number("more arguments", 0, 0, 0, 10, 4_000));
        IntFunction<List<String>> wide = i -> Stream.concat(
                        words.apply(i).stream(), IntStream.range(0, more).mapToObj(n -> word(template.getLast(), n)))
                .toList();
        String form = choices.pick("form", "pipeline", "transaction", "script");
        String step = "redis " + template.getFirst();
        if (form.equals("pipeline")) {
            table.fill(step, copies, i -> command(wide.apply(i)));
        } else if (form.equals("transaction")) {
            List<String> all = new ArrayList<>(List.of("holdfast.exec", "0"));
            int each = ReplicatedKeyspace.encode(wide.apply(0)).length() + 8;
            for (int i = 0; i < Math.clamp(COMMAND_BYTES / each, 1, copies); i++) {
                all.add(Integer.toString(template.size() + more));
                all.addAll(wide.apply(i));
            }
            table.fill(step, 1, i -> command(all));
        } else {
            List<String> all = new ArrayList<>(
                    List.of("eval", LuaLoad.repeated(choices, "redis.pcall(unpack(ARGV))", copies), "0"));
            all.addAll(wide.apply(0));
            table.fill(step, 1, i -> command(all));
        }
    }

    private List<String> template() {
        if (choices.pick("words", "valid", "random").equals("valid")) {
            return List.of(choices.pick("command", FORMS).split(" ", -1));
        }
        List<String> names = CommandTable.COMMANDS.keySet().stream()
                .filter(it -> !CommandTable.isInternal(it))
                .toList();
        RedisCommand command = Objects.requireNonNull(CommandTable.COMMANDS.get(choices.pick("name", names)));
        List<String> words = new ArrayList<>(List.of(command.name()));
        int size = Math.abs(command.arity()) + (command.arity() < 0 ? choices.number("options", 0, 0, 1, 2, 4) : 0);
        while (words.size() < size) {
            words.add(words.size() == command.firstKey() ? "K" : choices.pick("word " + words.size(), WORDS));
        }
        return words;
    }

    private String word(String template, int number) {
        return switch (template) {
            case "K" -> key;
            case "M" -> members.apply(count - 1 - number % count);
            case "X" -> members.apply(count + number);
            case "P" ->
                switch (choices.pick("pattern", "all", "suffix", "stars", "class")) {
                    case "all" -> "*";
                    case "suffix" ->
                        "*" + members.apply(0).substring(members.apply(0).length() / 2) + "b";
                    case "stars" -> "*?".repeat(20) + "b";
                    default -> "*[" + "b-c".repeat(300) + "]";
                };
            default -> template;
        };
    }

    private Command command(List<String> words) {
        if (!isRestricted) {
            return encode(words);
        }
        List<String> prefixes = new ArrayList<>(Collections.nCopies(63, "a".repeat(30) + "b"));
        prefixes.add("");
        return encode(ReplicatedKeyspace.restrict(words, prefixes, prefixes, "shop"));
    }

    static Command encode(List<String> words) {
        return new Command.OnKeyspace(ReplicatedKeyspace.TYPE.id(), ReplicatedKeyspace.encode(words));
    }
}
