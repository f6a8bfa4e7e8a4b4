package io.holdfast.redis.script;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaLexer.LuaSyntaxException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/** A compiled script. It can run many times, one after the other. */
public final class LuaScript {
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
     * @param dialect the syntax that it can use. A script of the subset has the same tree in both dialects
     * @return the script
     * @throws CommandException if it is not Lua, or uses syntax that Holdfast does not support
     */
    public static LuaScript compile(String source, LuaDialect dialect) {
        try {
            return new LuaScript(source, LuaParser.parse(source, dialect));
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
     * @param dialect the functions that it can use
     * @param keys the global table KEYS
     * @param arguments the global table ARGV
     * @param caller runs the commands that the script calls
     * @param maxSteps most steps before the script is refused
     * @param budget is charged for all work and memory
     * @return the script's reply; an error if the script failed, after which its changes stay, as in Redis
     * @throws ScriptRefusedException if the script's changes must be undone
     */
    public RedisReply run(
            LuaDialect dialect,
            List<String> keys,
            List<String> arguments,
            CommandCaller caller,
            long maxSteps,
            Budget budget) {
        LuaInterpreter interpreter =
                new LuaInterpreter(dialect, chunk.slots(), keys, arguments, caller, maxSteps, budget);
        try {
            return ScriptReplies.toReply(interpreter.evaluate(chunk.block()), 0, interpreter);
        } catch (LuaException e) {
            return new RedisReply.ErrorReply(
                    e.text(interpreter) + " script: " + sha1 + ", on @user_script:" + interpreter.line + ".");
        } finally {
            interpreter.releaseAll();
        }
    }
}
