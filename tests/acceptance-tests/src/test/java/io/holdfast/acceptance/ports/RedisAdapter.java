package io.holdfast.acceptance.ports;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.slf4j.LoggerFactory;

/** Lettuce, with {@code SET NX PX} and scripts that compare the value of the key. Redisson waits without polling. */
final class RedisAdapter implements PortAdapter {
    @Override
    public String bindKey() {
        return "redis";
    }

    @Override
    public String title() {
        return "Redis";
    }

    @Override
    public Map<PortRule, String> exceptions() {
        return Map.of(
                PortRule.VALUE_PUBLISHED,
                "The value of a key is the secret with which its owner releases it, so it is not published",
                PortRule.VALUE_SEEN,
                "A client holds a lock if the key has its value, so the key cannot show a value that others choose",
                PortRule.BOUND_IDS,
                "Redis commands name only the key, and libraries expect that each client with the permission can delete it");
    }

    @Override
    public boolean hasQueue() {
        return false;
    }

    @Override
    public PortProgram connect(Login login) {
        return new Program(login);
    }

    private static final class Program implements PortProgram {
        private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
        private static final int LARGE_BYTES = 60_000;

        private final Login login;
        private final RedisClient client;
        private final StatefulRedisConnection<String, String> connection;
        private final RedisCommands<String, String> redis;

        /** Replies come in the order of the commands, so renewals need a connection without large replies. */
        private final RedisCommands<String, String> renewing;

        private final StatefulRedisPubSubConnection<String, String> subscriber;
        private final List<RenewalLoop> renewals = new CopyOnWriteArrayList<>();
        private final AtomicInteger events = new AtomicInteger();
        private @Nullable RedissonClient redisson;

        Program(Login login) {
            this.login = login;
            RedisURI.Builder uri = RedisURI.Builder.redis(login.host(), login.port());
            if (!login.principal().isEmpty()) {
                uri.withAuthentication(login.principal(), login.token());
            }
            client = RedisClient.create(uri.build());
            connection = client.connect();
            redis = connection.sync();
            renewing = client.connect().sync();
            subscriber = client.connectPubSub();
            subscriber.addListener(new RedisPubSubAdapter<>() {
                @Override
                public void message(String channel, String message) {
                    events.incrementAndGet();
                }
            });
        }

        /** Calls a command for a key if the key has a value. Returns 0 if it has not. */
        private long ifOwner(RedisCommands<String, String> commands, String call, String name, String secret) {
            String script =
                    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(" + call + ") else return 0 end";
            String ttl = Long.toString(login.ttl().toMillis());
            return commands.<Long>eval(script, ScriptOutputType.INTEGER, new String[] {name}, secret, ttl);
        }

        private long token(String name, String secret) {
            return ifOwner(redis, "'holdfast.token', KEYS[1]", name, secret);
        }

        @Override
        public Optional<Holding> tryLock(String name) {
            String secret = UUID.randomUUID().toString();
            return Optional.ofNullable(
                            redis.set(name, secret, SetArgs.Builder.nx().px(login.ttl())))
                    .map(ok -> new Held(name, secret, token(name, secret)));
        }

        @Override
        public Holding lock(String name, String value) throws InterruptedException {
            while (true) {
                try {
                    Optional<Holding> held = tryLock(name);
                    if (held.isPresent()) {
                        return held.get();
                    }
                } catch (RedisCommandExecutionException e) {
                    if (!String.valueOf(e.getMessage()).startsWith("LOADING")) { // the answer of a node that stops
                        throw e;
                    }
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }

        @Override
        public AutoCloseable lockWithLibrary(String name) throws ExecutionException, InterruptedException {
            RLock lock = redisson().getLock(name);
            long thread = Thread.currentThread().threadId();
            lock.lockAsync(thread).get();
            return () -> lock.unlockAsync(thread).get();
        }

        private synchronized RedissonClient redisson() {
            if (redisson == null) {
                Config config = new Config()
                        .setLockWatchdogTimeout(login.ttl().toMillis())
                        .setNettyThreads(2);
                config.useSingleServer()
                        .setAddress("redis://" + login.address())
                        .setConnectionMinimumIdleSize(1)
                        .setTimeout(30_000);
                if (!login.principal().isEmpty()) {
                    config.setUsername(login.principal()).setPassword(login.token());
                }
                redisson = Redisson.create(config);
            }
            return redisson;
        }

        private final class Held implements Holding {
            private final String name;
            private final String secret;
            private final long token;
            private final RenewalLoop renewal;

            Held(String name, String secret, long token) {
                this.name = name;
                this.secret = secret;
                this.token = token;
                renewal = new RenewalLoop(
                        login.ttl(), () -> ifOwner(renewing, "'pexpire', KEYS[1], ARGV[2]", name, secret) == 1);
                renewals.add(renewal);
            }

            @Override
            public long token() {
                return token;
            }

            @Override
            public boolean isLost() {
                return renewal.isLost();
            }

            @Override
            public void proclaim(String value) {
                throw new UnsupportedOperationException("a key has no public value");
            }

            @Override
            public void release() {
                renewal.close();
                closeElsewhere(login);
            }

            @Override
            public void closeElsewhere(Login tool) {
                ifOwner(redis, "'del', KEYS[1]", name, secret);
            }
        }

        @Override
        public String leader(String name) {
            return redis.get(name);
        }

        @Override
        public Takeover takeOver(String name) {
            redis.set(name, "first", SetArgs.Builder.nx().px(login.ttl()));
            long before = token(name, "first");
            redis.set(name, "second", SetArgs.Builder.px(login.ttl()));
            return new Takeover(before, token(name, "second"));
        }

        @Override
        public void probe(String name) {
            redis.get(name);
            redis.mget(name);
            redis.eval("return redis.call('get', KEYS[1])", ScriptOutputType.VALUE, name);
            try {
                redis.set(name, "probe", SetArgs.Builder.px(login.ttl()));
            } catch (RedisCommandExecutionException namesTheOwner) {
                LoggerFactory.getLogger(RedisAdapter.class).debug("The key was not replaced", namesTheOwner);
            }
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for the replies
        public Callable<?> storeLargeValue(String name) {
            redis.set(name, "x".repeat(LARGE_BYTES), SetArgs.Builder.ex(Duration.ofMinutes(1)));
            return () -> connection.async().get(name);
        }

        @Override
        public void subscribe(String name) {
            var unused = subscriber.async().subscribe(name);
        }

        @Override
        public int events() {
            return events.get();
        }

        @Override
        public void signal(String name) {
            redis.publish(name, "signal");
        }

        @Override
        public synchronized void close() {
            if (redisson != null) {
                redisson.shutdown();
            }
            renewals.forEach(RenewalLoop::close);
            client.shutdown(Duration.ZERO, Duration.ofMinutes(1));
        }
    }
}
