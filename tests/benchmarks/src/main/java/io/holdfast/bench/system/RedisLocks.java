package io.holdfast.bench.system;

import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * The lock that many applications build on Redis: acquired with SET NX PX, and released by a script that checks the
 * owner. If SET fails, it is repeated after 1 to 10 ms.
 */
abstract class RedisLocks implements LockSystem, LockSystem.Leases, LockSystem.Reads, LockSystem.Listing {
    private static final int CONNECTIONS = 4;
    private static final int CALLER_TTL_MILLIS = 30_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String DELETE =
            "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end";
    private static final String RENEW =
            "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) else return 0 end";

    private final List<RedisAsyncCommands<String, String>> connections = new ArrayList<>();
    private @Nullable RedisClient client;

    // The names of the scripts on the server, which are known after the start.
    private String delete = "";
    private String renew = "";

    /** Connects to a server, host:port, as soon as it serves. */
    final void connect(String address) throws InterruptedException, ExecutionException {
        RedisClient connecting = RedisClient.create("redis://" + address);
        client = connecting;
        Awaitility.await("Redis serves").atMost(TIMEOUT).ignoreExceptions().until(() -> {
            connections.add(connecting.connect().async());
            return true;
        });
        while (connections.size() < CONNECTIONS) {
            connections.add(connecting.connect().async());
        }
        delete = connections.get(0).scriptLoad(DELETE).get();
        renew = connections.get(0).scriptLoad(RENEW).get();
    }

    final void disconnect() {
        if (client != null) {
            client.shutdown();
        }
    }

    @Override
    public BenchCaller caller(int number) {
        return new Caller(number, CALLER_TTL_MILLIS);
    }

    @Override
    public void store(String prefix, int count) throws Exception {
        CallerThreads.each(
                count,
                i -> connections
                        .getFirst()
                        .set(prefix + i, "x", SetArgs.Builder.ex(3_600))
                        .get());
    }

    @Override
    public int list(String prefix) throws Exception {
        ScanArgs pages = ScanArgs.Builder.matches(prefix + "*").limit(100);
        Set<String> keys = new HashSet<>();
        for (ScanCursor cursor = ScanCursor.INITIAL; !cursor.isFinished(); ) {
            KeyScanCursor<String> page =
                    connections.getFirst().scan(cursor, pages).get();
            keys.addAll(page.getKeys());
            cursor = page;
        }
        return keys.size();
    }

    /** A caller with a new random owner for each lock. */
    private final class Caller implements BenchCaller {
        private final RedisAsyncCommands<String, String> connection;
        private final SetArgs terms;

        Caller(int number, long ttlMillis) {
            this.connection = connections.get(number % CONNECTIONS);
            this.terms = SetArgs.Builder.nx().px(ttlMillis);
        }

        @Override
        public Object acquire(String name) throws Exception {
            String owner = new UUID(
                            ThreadLocalRandom.current().nextLong(),
                            ThreadLocalRandom.current().nextLong())
                    .toString();
            while (connection.set(name, owner, terms).get() == null) {
                Thread.sleep(ThreadLocalRandom.current().nextInt(1, 11));
            }
            return owner;
        }

        @Override
        public void release(String name, Object hold) throws Exception {
            var unused = connection
                    .evalsha(delete, ScriptOutputType.INTEGER, new String[] {name}, (String) hold)
                    .get();
        }
    }

    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        AtomicLong lost = new AtomicLong();
        String ttlMillis = Long.toString(ttlSeconds * 1_000L);
        CallerThreads.each(count, i -> {
            String name = "kept/" + i;
            Caller caller = new Caller(i, ttlSeconds * 1_000L);
            String owner = (String) caller.acquire(name);
            CallerThreads.threads()
                    .newThread(() -> renew(caller, new String[] {name}, owner, ttlMillis, lost))
                    .start();
        });
        return lost::get;
    }

    private void renew(Caller caller, String[] name, String owner, String ttlMillis, AtomicLong lost) {
        try {
            Long renewed = 1L;
            while (renewed == 1) {
                Thread.sleep(Long.parseLong(ttlMillis) / 3);
                renewed = caller.connection
                        .<Long>evalsha(renew, ScriptOutputType.INTEGER, name, owner, ttlMillis)
                        .get();
            }
            lost.incrementAndGet();
        } catch (ExecutionException e) {
            lost.incrementAndGet();
        } catch (IllegalStateException e) {
            // the measurement has ended, and the connection is closed
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public long abandon(String name, int ttlSeconds) throws Exception {
        var unused = new Caller(0, ttlSeconds * 1_000L).acquire(name);
        return ttlSeconds * 1_000L;
    }

    /** The only server has all data, so each read is up to date. */
    @Override
    public void read(String name) throws Exception {
        var unused = connections
                .get(Math.floorMod(name.hashCode(), CONNECTIONS))
                .get(name)
                .get();
    }

    @Override
    public void readStale(String name) throws Exception {
        read(name);
    }
}
