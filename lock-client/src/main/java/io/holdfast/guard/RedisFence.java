package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A write to Redis that is refused if its token is stale. One Lua script compares the token and writes, and Redis runs
 * no other command meanwhile. Immutable and thread safe.
 *
 * <pre>{@code
 * RedisFence.SET.execute(jedis::eval, "stock/7", lock, "0").orElseThrow();
 *
 * static final RedisFence SELL = RedisFence.of("redis.call('DECR', KEYS[1])").allowing(WritesPerGrant.ONE);
 * SELL.execute(jedis::eval, "stock/7", lock).orElseThrow();
 * }</pre>
 *
 * <p>The newest token of the key {@code stock/7} is the value of {@code fencing:{stock/7}}, and that of
 * {@code {user7}.stock} the value of {@code fencing:key:{user7}.stock}: in the same slot of a Redis Cluster. The token
 * is stored before the write, so a write that fails half-way has been under its token.
 *
 * <p>The guard is as safe as that Redis. One that loses its last writes when its primary fails, or evicts keys when its
 * memory is full, may lose a token and then accept an older one.
 */
public final class RedisFence {
    /** Sets the key to the one argument. */
    public static final RedisFence SET = of("redis.call('SET', KEYS[1], ARGV[1])");

    // Tokens have 64 bits and Lua's numbers 53, so tokens are compared as text: the shorter one is the lower.
    private static final String SCRIPT = """
        local function write(KEYS, ARGV)
          WRITE
        end
        local function older(a, b)
          return #a < #b or (#a == #b and a < b)
        end
        local token, again = ARGV[1], ARGV[2]
        local newest = redis.call('GET', KEYS[1]) or '0'
        if older(token, newest) or (token == newest and again == '0') then
          return newest
        end
        redis.call('SET', KEYS[1], token)
        write({unpack(KEYS, 2)}, {unpack(ARGV, 3)})
        return ''
        """;

    private final String write;
    private final WritesPerGrant writes;

    private RedisFence(String write, WritesPerGrant writes) {
        this.write = write;
        this.writes = writes;
    }

    /** Runs a script: the {@code eval} of your Redis client. */
    public interface Eval {
        /**
         * Runs it.
         *
         * @param script in Lua
         * @param keys its {@code KEYS}
         * @param arguments its {@code ARGV}
         * @return what it returned, as text
         */
        Object eval(String script, List<String> keys, List<String> arguments);
    }

    /**
     * A write of your own.
     *
     * @param lua statements that write to {@code KEYS[1]} and may use {@code ARGV}: code, never input
     * @return the write, which each token may do many times
     */
    public static RedisFence of(String lua) {
        return new RedisFence(lua, WritesPerGrant.MANY);
    }

    /**
     * Says whether a token may write to a key once or many times.
     *
     * @param policy {@link WritesPerGrant#MANY} unless set
     * @return a write with that policy
     */
    public RedisFence allowing(WritesPerGrant policy) {
        return new RedisFence(write, policy);
    }

    /**
     * Writes, unless the lock is known to have ended or its token is stale.
     *
     * @param redis runs the script
     * @param key what to write to
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param arguments the write's {@code ARGV}
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     */
    public WriteResult execute(Eval redis, String key, FencingHold hold, String... arguments) {
        return execute(redis, key, Tokens.of(hold), arguments);
    }

    /**
     * Writes, unless the token is stale.
     *
     * @param redis runs the script
     * @param key what to write to
     * @param token of the grant under which to write
     * @param arguments the write's {@code ARGV}
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     * @throws IllegalArgumentException if the token is below 1
     */
    public WriteResult execute(Eval redis, String key, long token, String... arguments) {
        Tokens.requireToken(token);
        List<String> all = new ArrayList<>(List.of(Long.toString(token), writes == WritesPerGrant.MANY ? "1" : "0"));
        all.addAll(List.of(arguments));
        Object newest = redis.eval(SCRIPT.replace("WRITE", write), List.of(tokenKey(key), key), all);
        String text = newest instanceof byte[] bytes ? new String(bytes, US_ASCII) : String.valueOf(newest);
        if (!text.isEmpty()) {
            throw new StaleTokenException(key, token, Long.parseLong(text));
        }
        return WriteResult.ACCEPTED;
    }

    /**
     * The key of the token, in the same slot of a Redis Cluster as the written key. The slot depends on the text in the
     * first braces, or on the whole key if they are missing or empty.
     */
    private static String tokenKey(String key) {
        int open = key.indexOf('{');
        if (open >= 0 && key.indexOf('}', open) > open + 1) {
            return "fencing:key:" + key;
        }
        if (key.indexOf('}') < 0 && !key.isEmpty()) {
            return "fencing:{" + key + "}";
        }
        // No text in braces can be this key, so take a number of the same slot.
        int slot = slot(key);
        return IntStream.iterate(0, it -> it + 1)
                .filter(it -> slot(Integer.toString(it)) == slot)
                .mapToObj(it -> "fencing:slot:{" + it + "}" + key)
                .findFirst()
                .orElseThrow();
    }

    /** The slot of a text in a Redis Cluster: its CRC16 (XMODEM), of which 14 bits count. */
    private static int slot(String text) {
        int crc = 0;
        for (byte next : text.getBytes(UTF_8)) {
            crc ^= next << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ 0x1021;
            }
        }
        return crc & 0x3fff;
    }
}
