package io.holdfast.redis.script;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaLexer.LuaSyntaxException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A compiled script. It can run many times, one after the other. */
public final class LuaScript {
    /** Most tables inside each other in a result. */
    private static final int MAX_DEPTH = 50;

    private final String source;
    private final String sha1;
    private final LuaParser.Chunk chunk;

    private LuaScript(String source, LuaParser.Chunk chunk) {
        this.source = source;
        this.sha1 = sha1(source);
        this.chunk = chunk;
    }

    /**
     * Compiles a script.
     *
     * @param source the script as the client sent it
     * @return the script
     * @throws CommandException if it is not Lua, or uses syntax that Holdfast does not support
     */
    public static LuaScript compile(String source) {
        try {
            return new LuaScript(source, LuaParser.parse(source));
        } catch (LuaSyntaxException e) {
            throw new CommandException("ERR Error compiling script (new function): " + e.getMessage());
        }
    }

    /** {@return the script as the client sent it} */
    public String source() {
        return source;
    }

    /** {@return the hash by which clients call the script: 40 lower-case hexadecimal digits} */
    public String sha1() {
        return sha1;
    }

    /**
     * Computes the hash of a script.
     *
     * @param text the script
     * @return 40 lower-case hexadecimal digits
     */
    public static String sha1(String text) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-1");
            return HexFormat.of().formatHex(digest.digest(text.getBytes(StandardCharsets.ISO_8859_1)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-1", e);
        }
    }

    /**
     * Runs the script.
     *
     * @param keys the global table KEYS
     * @param arguments the global table ARGV
     * @param caller runs the commands that the script calls
     * @param maxSteps most steps before the script is refused
     * @param budget is charged for all work and memory
     * @return the script's reply; an error if the script failed, after which its changes stay, as in Redis
     * @throws ScriptRefusedException if the script's changes must be undone
     */
    public RedisReply run(
            List<String> keys, List<String> arguments, CommandCaller caller, long maxSteps, Budget budget) {
        LuaInterpreter interpreter = new LuaInterpreter(chunk.slots(), keys, arguments, caller, maxSteps, budget);
        try {
            return toReply(interpreter.evaluate(chunk.block()), 0, interpreter);
        } catch (LuaException e) {
            return new RedisReply.ErrorReply(
                    e.text + " script: " + sha1 + ", on @user_script:" + interpreter.line + ".");
        } finally {
            interpreter.releaseAll();
        }
    }

    /** Converts the reply to a command into the value that the script sees. */
    static Object toLua(RedisReply reply, LuaInterpreter interpreter) {
        return switch (reply) {
            case RedisReply.Status status -> LuaTable.of("ok", status.text());
            case RedisReply.ErrorReply error -> {
                interpreter.allocate(error.text().length());
                yield LuaTable.of("err", error.text());
            }
            case RedisReply.Int number -> (double) number.value();
            case RedisReply.Decimal number -> interpreter.text(number.value(), 17);
            case RedisReply.Bulk text -> {
                interpreter.count(text.value().length());
                yield text.value();
            }
            case RedisReply.Null ignored -> false;
            case RedisReply.Array array -> toLua(array.items(), interpreter);
            case RedisReply.Mapping mapping -> toLua(mapping.items(), interpreter);
            case RedisReply.Pairs pairs -> toLua(pairs.items(), interpreter);
        };
    }

    private static LuaTable toLua(List<? extends RedisReply> items, LuaInterpreter interpreter) {
        interpreter.budget.chargeWork(items.size());
        interpreter.allocate((long) LuaInterpreter.VALUE_BYTES * items.size());
        LuaTable table = new LuaTable();
        for (RedisReply item : items) {
            table.add(toLua(item, interpreter));
        }
        return table;
    }

    private static RedisReply toReply(@Nullable Object value, int depth, LuaInterpreter interpreter) {
        interpreter.count(0);
        if (depth > MAX_DEPTH) {
            return new RedisReply.ErrorReply("ERR reached lua stack limit");
        }
        return switch (value) {
            case null -> RedisReply.NULL;
            case Boolean condition -> condition ? new RedisReply.Int(1) : RedisReply.NULL;
            case Double number ->
                new RedisReply.Int(Objects.requireNonNullElse(interpreter.exactToken(number), toInteger(number)));
            case String text -> {
                interpreter.count(text.length());
                yield new RedisReply.Bulk(text);
            }
            case LuaTable table -> toReply(table, depth, interpreter);
            default -> RedisReply.NULL; // a function
        };
    }

    /** Converts as C does on the usual processors: what does not fit becomes the smallest integer. */
    private static long toInteger(double number) {
        return Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE;
    }

    private static RedisReply toReply(LuaTable table, int depth, LuaInterpreter interpreter) {
        if (table.get("err") instanceof String error) {
            interpreter.allocate(error.length());
            return new RedisReply.ErrorReply(error);
        }
        if (table.get("ok") instanceof String status) {
            interpreter.allocate(status.length());
            return new RedisReply.Status(status);
        }
        if (table.get("double") instanceof Double number) {
            return new RedisReply.Decimal(number);
        }
        List<RedisReply> items = new ArrayList<>();
        if (table.get("map") instanceof LuaTable map) {
            for (Map.Entry<Object, Object> entry : interpreter.entries(map)) {
                items.add(toReply(entry.getKey(), depth + 1, interpreter));
                items.add(toReply(entry.getValue(), depth + 1, interpreter));
            }
            return new RedisReply.Mapping(items);
        }
        Object item = table.get(1.0);
        for (int i = 2; item != null; i++) {
            items.add(toReply(item, depth + 1, interpreter));
            item = table.get((double) i);
        }
        return new RedisReply.Array(items);
    }
}
