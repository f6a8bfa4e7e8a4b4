package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.wire.HarnessToken;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisLoadingException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The lock that many applications build on Redis: {@code SET name owner NX PX ttl}, released by the owner whose name is
 * stored. It uses a real Redis or the Redis port of Holdfast. After an error it continues at the next node.
 */
final class RedisCaller implements LockCaller {
    private static final String IF_MINE = "if redis.call('get', KEYS[1]) == ARGV[1] then return ";
    private static final String RELEASE = IF_MINE + "redis.call('del', KEYS[1]) else return 0 end";
    private static final String RENEW = IF_MINE + "redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end";
    private static final String MY_TOKEN = IF_MINE + "redis.call('holdfast.token', KEYS[1]) else return 0 end";

    /** 0 if the lock is free; null if a client of Holdfast holds it, whose token Redis clients do not see. */
    private static final String TOKEN =
            "if redis.call('exists', KEYS[1]) == 0 then return 0 else return redis.call('holdfast.token', KEYS[1]) end";

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Longer than an election, and shorter than the time in which a load must stop. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final RedisClient client;
    private final List<RedisURI> nodes;
    private final boolean hasTokens;
    private int node;
    private @Nullable StatefulRedisConnection<String, String> connection;
    private Optional<Hold> acquired = Optional.empty();

    private record Hold(String lock, String owner, long token, Duration ttl) {
        Result granted(long sent) {
            return Result.granted(
                    new RecordedLease(token, ttl.toNanos(), sent, sent + ttl.toNanos() - ttl.toNanos() / 100));
        }
    }

    private RedisCaller(RedisClient client, List<String> addresses, int first, boolean hasTokens) {
        this.client = client;
        this.nodes = addresses.stream()
                .map(address -> RedisURI.create("redis://" + address))
                .toList();
        this.node = first % nodes.size();
        this.hasTokens = hasTokens;
        nodes.forEach(it -> it.setTimeout(TIMEOUT));
    }

    /** {@return a client for all callers of a process; it never sends a command twice} */
    static RedisClient client() {
        RedisClient client = RedisClient.create();
        client.setOptions(ClientOptions.builder().autoReconnect(false).build());
        return client;
    }

    /**
     * {@return a caller of a real Redis. It has no fencing tokens, so the time of the grant takes their place in the
     * history}
     */
    static LockCaller ofRedis(RedisClient client, List<String> addresses) {
        return new RedisCaller(client, addresses, 0, false);
    }

    /** {@return a caller of the Redis ports of nodes, which begins at one of them} */
    static LockCaller ofHoldfast(RedisClient client, List<String> addresses, int first) {
        RedisCaller caller = new RedisCaller(client, addresses, first, true);
        // The first connection of a process takes seconds on a busy machine. Within an acquire, the checkers would
        // count that time as waiting for the lock.
        var unused = caller.call(redis -> Result.ended(Answer.YES, redis.ping()));
        return caller;
    }

    @Override
    public Result acquire(Request request) {
        long deadline = System.nanoTime() + request.maxWait().toNanos();
        while (true) {
            Result result = call(redis -> acquireOnce(redis, request));
            boolean isFinal = result.answer() == Answer.YES || result.answer() == Answer.UNKNOWN;
            if (isFinal || System.nanoTime() - deadline >= 0) {
                return result;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private Result acquireOnce(RedisCommands<String, String> redis, Request request) {
        String owner = UUID.randomUUID().toString();
        long sent = System.nanoTime();
        if (redis.set(request.lock(), owner, SetArgs.Builder.nx().px(request.ttl())) == null) {
            return Result.ended(Answer.NO, "HELD");
        }
        long token = hasTokens ? evaluate(redis, MY_TOKEN, request.lock(), owner) : System.nanoTime();
        if (token == 0) {
            return Result.ended(Answer.UNKNOWN, "the lease ended before its token was read");
        }
        Hold hold = new Hold(request.lock(), owner, token, request.ttl());
        acquired = Optional.of(hold);
        return hold.granted(sent);
    }

    @Override
    public Holders read(String lock) {
        if (!hasTokens) {
            return new Holders(Answer.FAILED, List.of(), "there are no tokens");
        }
        List<Long> tokens = new ArrayList<>();
        Result result = call(redis -> {
            Long token = evaluate(redis, TOKEN, lock);
            if (token == null) {
                return Result.ended(Answer.FAILED, "held by a client of Holdfast");
            }
            if (token != 0) {
                tokens.add(token);
            }
            return Result.ended(Answer.YES, "");
        });
        // A read that failed has changed nothing.
        return new Holders(result.answer() == Answer.YES ? Answer.YES : Answer.FAILED, tokens, result.note());
    }

    @Override
    public Result renew() {
        Hold hold = acquired.orElseThrow();
        return call(redis -> {
            long sent = System.nanoTime();
            String ttl = Long.toString(hold.ttl().toMillis());
            return evaluate(redis, RENEW, hold.lock(), hold.owner(), ttl) == 1
                    ? hold.granted(sent)
                    : Result.ended(Answer.NO, "NOT_HELD");
        });
    }

    @Override
    public Result release() {
        Hold hold = acquired.orElseThrow();
        return call(redis -> evaluate(redis, RELEASE, hold.lock(), hold.owner()) == 1
                ? Result.ended(Answer.YES, "")
                : Result.ended(Answer.NO, "NOT_HELD"));
    }

    private static Long evaluate(RedisCommands<String, String> redis, String script, String lock, String... arguments) {
        return redis.eval(script, ScriptOutputType.INTEGER, new String[] {lock}, arguments);
    }

    /** After an error, a command may have been executed, unless no connection was possible or the node refused it. */
    private Result call(Function<RedisCommands<String, String>, Result> call) {
        try {
            if (connection == null) {
                connection = connect(nodes.get(node));
            }
        } catch (RedisConnectionException e) {
            useNextNode();
            return Result.ended(Answer.FAILED, e.toString());
        }
        try {
            return call.apply(connection.sync());
        } catch (RedisLoadingException e) {
            useNextNode();
            return Result.ended(Answer.FAILED, e.toString());
        } catch (RedisException e) {
            useNextNode();
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    /** Sends the access token only if the node asks for it, because a node without principals refuses it. */
    private StatefulRedisConnection<String, String> connect(RedisURI address) {
        try {
            return client.connect(address);
        } catch (RedisConnectionException e) {
            if (!String.valueOf(e.getCause()).contains("NOAUTH")) {
                throw e;
            }
            return client.connect(RedisURI.builder(address)
                    .withPassword(HarnessToken.VALUE.toCharArray())
                    .build());
        }
    }

    private void useNextNode() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
        node = (node + 1) % nodes.size();
    }
}
