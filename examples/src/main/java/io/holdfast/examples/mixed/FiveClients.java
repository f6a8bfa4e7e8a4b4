package io.holdfast.examples.mixed;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** A Redis, an etcd, a ZooKeeper, an HTTP and a Java client want one lock at the same time, and get it in turn. */
public final class FiveClients {
    private static final String LOCK = "orders/mixed";
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration WORK = Duration.ofMillis(300);
    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * Where a node serves each protocol, as {@code host:port}.
     *
     * @param redis for Redis clients
     * @param etcd for etcd clients
     * @param zooKeeper for ZooKeeper clients
     * @param http for HTTP clients
     * @param java for the Java client
     */
    public record Addresses(String redis, String etcd, String zooKeeper, String http, String java) {}

    private interface Turn {
        void take() throws Exception;
    }

    private final Addresses node;
    private final Consumer<String> lines;
    private final AtomicBoolean isInUse = new AtomicBoolean();
    private final AtomicLong lastToken = new AtomicLong();

    private FiveClients(Addresses node, Consumer<String> lines) {
        this.node = node;
        this.lines = lines;
    }

    /**
     * Runs the clients.
     *
     * @param lines gets a line for each grant
     * @throws ExecutionException if a client fails, two hold the lock at once, or a token is not greater than the last
     */
    public static void run(Addresses node, Consumer<String> lines) throws InterruptedException, ExecutionException {
        FiveClients clients = new FiveClients(node, lines);
        List<Callable<Boolean>> all = new ArrayList<>();
        for (Turn turn :
                List.<Turn>of(clients::redis, clients::etcd, clients::zooKeeper, clients::http, clients::java)) {
            all.add(() -> {
                turn.take();
                return true;
            });
        }
        try (ExecutorService threads = Executors.newFixedThreadPool(all.size())) {
            for (Future<Boolean> client : threads.invokeAll(all)) {
                var unused = client.get();
            }
        }
    }

    private void work(String client, long token) throws InterruptedException {
        if (isInUse.getAndSet(true) || lastToken.getAndSet(token) >= token) {
            throw new IllegalStateException(client + " has the lock out of turn, with token " + token);
        }
        lines.accept(String.format(Locale.ROOT, "%-9s holds %s with token %d", client, LOCK, token));
        Thread.sleep(WORK);
        isInUse.set(false);
    }

    /** Lettuce, with {@code SET NX PX}. */
    private void redis() throws InterruptedException {
        String ifMine = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(ARGV[2], KEYS[1]) end";
        String owner = UUID.randomUUID().toString();
        String[] keys = {LOCK};
        try (RedisClient client = RedisClient.create("redis://" + node.redis)) {
            RedisCommands<String, String> redis = client.connect().sync();
            while (redis.set(LOCK, owner, SetArgs.Builder.nx().px(TTL)) == null) {
                Thread.sleep(50);
            }
            work("Redis", redis.<Long>eval(ifMine, ScriptOutputType.INTEGER, keys, owner, "holdfast.token"));
            redis.eval(ifMine, ScriptOutputType.INTEGER, keys, owner, "del");
        }
    }

    /** The lock service of etcd, through its JSON gateway. */
    private void etcd() throws IOException, InterruptedException {
        String api = node.etcd + "/v3/";
        JsonNode lease =
                post(api + "lease/grant", Map.of("TTL", TTL.toSeconds())).get("ID");
        String name = Base64.getEncoder().encodeToString(LOCK.getBytes(UTF_8));
        JsonNode held = post(api + "lock/lock", Map.of("name", name, "lease", lease));
        work("etcd", held.at("/header/revision").asLong());
        var unused = post(api + "lease/revoke", Map.of("ID", lease));
    }

    /** The mutex of Curator. */
    private void zooKeeper() throws Exception {
        try (CuratorFramework curator = CuratorFrameworkFactory.newClient(node.zooKeeper, new RetryNTimes(3, 100))) {
            curator.start();
            var lock = new InterProcessMutex(curator, "/" + LOCK) {
                long token() throws Exception {
                    return curator.checkExists().forPath(getLockPath()).getMzxid();
                }
            };
            lock.acquire();
            work("ZooKeeper", lock.token());
            lock.release();
        }
    }

    /** The HTTP API of Holdfast. A waiting client repeats its request, and keeps its place in the queue. */
    private void http() throws IOException, InterruptedException {
        String api = node.http + "/v1/lock/";
        String owner = UUID.randomUUID().toString();
        JsonNode answer;
        do {
            answer = post(
                    api + "acquire", Map.of("name", LOCK, "owner", owner, "ttlMs", TTL.toMillis(), "wait", "forever"));
        } while (isWaiting(answer));
        work("HTTP", answer.at("/granted/token").asLong());
        var unused = post(api + "release", Map.of("name", LOCK, "owner", owner));
    }

    /** The Java client of Holdfast. */
    private void java() throws InterruptedException {
        try (HoldfastClient client = HoldfastClient.connect(node.java);
                HeldLock lock = client.tryLock(LOCK, Duration.ofMinutes(2))) {
            work(
                    "Java",
                    Objects.requireNonNull(lock, "another program keeps " + LOCK)
                            .token());
        }
    }

    private static JsonNode post(String url, Map<String, Object> body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + url))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            JsonNode answer = JSON.readTree(response.body());
            if (response.statusCode() != 200 && !isWaiting(answer)) {
                throw new IOException(url + " answered " + response.statusCode() + ": " + response.body());
            }
            return answer;
        }
    }

    private static boolean isWaiting(JsonNode answer) {
        return answer.path("reason").asText().equals("WAITING");
    }
}
