package io.holdfast.jepsen.load;

import static io.holdfast.jepsen.wire.EtcdGateway.bytes;

import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.neighbour.NeighbourRound.Result;
import io.holdfast.jepsen.wire.EtcdGateway;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Locks as etcd clients do, with a new lease for each acquire. After an error it continues at the next node. */
final class EtcdCaller implements LockCaller {
    /** How a client locks. */
    enum Recipe {
        /** The server waits, and returns the token. */
        LOCK_SERVICE,
        /** The client creates its queue key, and holds the lock when no key is older. Only gates make this safe. */
        OLDEST_KEY,
        /** The client tries to create the key with the name of the lock. */
        SINGLE_KEY;

        /**
         * {@return this recipe, or another one if the clients of a lock use the other kind of keys} As in etcd, a
         * single key and the queue keys of the same name do not exclude each other. So each third lock has single keys,
         * and all others have queue keys.
         */
        Recipe forLock(String lock) {
            if (lock.hashCode() % 3 == 0) {
                return SINGLE_KEY;
            }
            return this == SINGLE_KEY ? OLDEST_KEY : this;
        }
    }

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Longer than an election, and shorter than the time in which a load must stop. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Recipe preferred;
    private final List<String> nodes;

    /** Reads tokens, which the etcd protocol shows only to the holder. */
    private final LockCaller reader;

    private int node;

    // The last acquire.
    private Recipe recipe;
    private String key = "";
    private long lease;
    private long ttlNanos;
    private long renewalSentNanos;
    private long token;

    EtcdCaller(Recipe preferred, List<String> nodes, int firstNode, LockCaller reader) {
        this.preferred = preferred;
        this.recipe = preferred;
        this.nodes = nodes;
        this.node = firstNode % nodes.size();
        this.reader = reader;
    }

    @Override
    public Result acquire(Request request) {
        recipe = preferred.forLock(request.lock());
        long deadline = System.nanoTime() + request.maxWait().toNanos();
        try {
            ttlNanos = request.ttl().toNanos();
            renewalSentNanos = System.nanoTime();
            lease = call("lease/grant", Map.of("TTL", request.ttl().toSeconds()))
                    .get("ID")
                    .asLong();
        } catch (IOException e) {
            return Result.ended(Answer.FAILED, e.toString());
        }
        key = recipe == Recipe.SINGLE_KEY ? request.lock() : request.lock() + "/" + Long.toHexString(lease);
        try {
            return recipe == Recipe.SINGLE_KEY ? createKey(deadline) : waitInQueue(request.lock(), deadline);
        } catch (IOException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    private Result createKey(long deadline) throws IOException {
        while (true) {
            JsonNode txn = createIfMissing();
            if (txn.path("succeeded").asBoolean()) {
                return grantedIfAlive(revision(txn));
            }
            if (!pauseBefore(deadline)) {
                return Result.ended(Answer.NO, "HELD");
            }
        }
    }

    private Result waitInQueue(String lock, long deadline) throws IOException {
        // The key exists before the Lock call, so that this client can leave the queue without a race with that call.
        createIfMissing();
        FutureTask<JsonNode> call = lockCall(lock, deadline);
        if (recipe == Recipe.LOCK_SERVICE) {
            Thread.startVirtualThread(call);
        }
        do {
            if (call.state() == Future.State.FAILED) {
                throw new IOException(call.exceptionNow());
            }
            OptionalLong granted = call.isDone() ? OptionalLong.of(revision(call.resultNow())) : tokenIfOldest(lock);
            if (granted.isPresent()) {
                return grantedIfAlive(granted.getAsLong());
            }
        } while (pauseBefore(deadline));
        if (recipe == Recipe.LOCK_SERVICE) {
            // After a delete, a late Lock call would create the key again, and this acquire could have two grants.
            call("lease/revoke", Map.of("ID", lease));
            return Result.ended(Answer.NO, "RELEASED");
        }
        JsonNode left = call(
                        "kv/txn",
                        Map.of(
                                "success",
                                List.of(
                                        Map.of("request_range", oldestKey(lock)),
                                        Map.of("request_delete_range", Map.of("key", bytes(key))))))
                .get("responses");
        if (!left.get(1).get("response_delete_range").has("deleted")) {
            return Result.ended(Answer.NO, "EXPIRED");
        }

        return Result.ended(Answer.NO, isMine(left.get(0).get("response_range")) ? "RELEASED" : "TIMED_OUT");
    }

    private FutureTask<JsonNode> lockCall(String lock, long deadline) {
        String address = nodes.get(node);
        Map<String, ?> request = Map.of("name", bytes(lock), "lease", lease);
        Duration timeout = TIMEOUT.plusNanos(Math.max(0, deadline - System.nanoTime()));
        return new FutureTask<>(() -> EtcdGateway.call(address, "lock/lock", request, timeout));
    }

    /**
     * If the gates are wrong, this is the token of another holder, or no token of the store. The checkers find both.
     */
    private OptionalLong tokenIfOldest(String lock) throws IOException {
        if (recipe != Recipe.OLDEST_KEY) {
            return OptionalLong.empty();
        }
        JsonNode range = call("kv/range", oldestKey(lock));
        if (!isMine(range)) {
            return OptionalLong.empty();
        }
        Holders holders = reader.read(lock);
        if (holders.answer() != Answer.YES) {
            throw new IOException("the token is unknown: " + holders.note());
        }
        return OptionalLong.of(
                holders.tokens().isEmpty() ? revision(range) : holders.tokens().getFirst());
    }

    /** The renewal proves that the key still existed when its token was read. */
    private Result grantedIfAlive(long grantedToken) throws IOException {
        token = grantedToken;
        return keepAlive() ? granted() : Result.ended(Answer.NO, "EXPIRED");
    }

    private Result granted() {
        return Result.granted(
                new RecordedLease(token, ttlNanos, renewalSentNanos, renewalSentNanos + ttlNanos - ttlNanos / 100));
    }

    /** Waits for the next attempt and keeps the lease. Returns false if the wait or the lease has ended. */
    private boolean pauseBefore(long deadline) throws IOException {
        if (System.nanoTime() - deadline >= 0) {
            return false;
        }
        LockSupport.parkNanos(POLL_NANOS);
        return System.nanoTime() - renewalSentNanos < ttlNanos / 3 || keepAlive();
    }

    private JsonNode createIfMissing() throws IOException {
        return call(
                "kv/txn",
                Map.of(
                        "compare", List.of(Map.of("key", bytes(key), "target", "CREATE", "create_revision", 0)),
                        "success", List.of(Map.of("request_put", Map.of("key", bytes(key), "lease", lease)))));
    }

    private static Map<String, ?> oldestKey(String lock) {
        return Map.of("key", bytes(lock + "/"), "range_end", bytes(lock + "0"), "sort_target", "CREATE", "limit", 1);
    }

    private boolean isMine(JsonNode range) {
        return range.path("kvs").path(0).path("lease").asLong() == lease;
    }

    private static long revision(JsonNode response) {
        return response.get("header").get("revision").asLong();
    }

    private boolean keepAlive() throws IOException {
        renewalSentNanos = System.nanoTime();
        return call("lease/keepalive", Map.of("ID", lease)).has("TTL");
    }

    @Override
    public Holders read(String lock) {
        return reader.read(lock);
    }

    @Override
    public Result renew() {
        try {
            return keepAlive() ? granted() : Result.ended(Answer.NO, "NOT_HELD");
        } catch (IOException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    @Override
    public Result release() {
        try {
            JsonNode txn = call(
                    "kv/txn",
                    Map.of(
                            "compare", List.of(Map.of("key", bytes(key), "target", "LEASE", "lease", lease)),
                            "success", List.of(Map.of("request_delete_range", Map.of("key", bytes(key))))));
            return txn.path("succeeded").asBoolean()
                    ? Result.ended(Answer.YES, "")
                    : Result.ended(Answer.NO, "NOT_HELD");
        } catch (IOException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    private JsonNode call(String path, Map<String, ?> request) throws IOException {
        try {
            return EtcdGateway.call(nodes.get(node), path, request, TIMEOUT);
        } catch (IOException e) {
            node = (node + 1) % nodes.size();
            LockSupport.parkNanos(POLL_NANOS); // a refusal can come at once
            throw e;
        }
    }
}
