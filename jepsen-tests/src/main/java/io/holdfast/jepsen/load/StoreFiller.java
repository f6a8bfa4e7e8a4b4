package io.holdfast.jepsen.load;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.holdfast.core.model.Bounds;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.support.client.RespClient;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Terms;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;

/** Fills a store until it refuses more, with requests that are within all other limits. */
public final class StoreFiller {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final long TTL_MILLIS = Duration.ofHours(1).toMillis();

    /** A request must not be older than the history of the store, so the lease time is read again after so many. */
    private static final int STEPS_PER_TAG = 1_000;

    private static final int LOCKS_PER_SET = 16;
    private static final int QUEUES = 8;
    private static final int REDIS_VALUE_BYTES = 60_000;

    /** What the store is filled with. */
    public enum Content {
        /** Locks with short names and an owner each. */
        SMALL_LEASES(256, 600_000),
        /** Sessions with the largest metadata, each with locks that have the largest names and values. */
        LARGEST_VALUES(8, 1_750),
        /** Clients in the queues of a few locks. */
        WAITING_CLIENTS(256, 400_000),
        /** Keys of Redis clients with large values. */
        REDIS_VALUES(8, 2_300);

        private final int threads;

        /** About half of the default heap. A store that accepts so much has no room for a snapshot or a backup. */
        private final int maxSteps;

        Content(int threads, int maxSteps) {
            this.threads = threads;
            this.maxSteps = maxSteps;
        }
    }

    private final RealCluster cluster;
    private final Content content;
    private final long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    private final AtomicInteger steps = new AtomicInteger();

    /** The number of steps whose data was removed again, from the first on. */
    private final AtomicInteger removed = new AtomicInteger();

    private volatile NodeProcess leader;
    private volatile long leaseTime;
    private volatile boolean isFull;
    private volatile boolean hasFailed;

    /** Sends nothing yet. */
    public StoreFiller(RealCluster cluster, Content content) {
        this.cluster = cluster;
        this.content = content;
        this.leader = cluster.leader();
        findLeader();
    }

    /** {@return whether the store has refused a request because of its limit; false if it failed, or accepted all} */
    public boolean fill() {
        inParallel(steps, () -> isFull ? 0 : content.maxSteps, this::add);
        return isFull;
    }

    /** {@return the number of sessions, leases or keys that were requested} */
    public int count() {
        return steps.get();
    }

    /**
     * Adds or removes data until the store has a size. Only for sessions and keys.
     *
     * @param goalMib the size
     * @param usedMib returns the present size of the store
     * @return false if the store refused data or did not answer
     */
    public boolean resize(int goalMib, IntSupplier usedMib) {
        while (!hasFailed && removed.get() < steps.get() && usedMib.getAsInt() > goalMib) {
            repeat(removed.getAndIncrement(), this::remove);
        }
        while (!hasFailed && !isFull && usedMib.getAsInt() < goalMib) {
            findLeader();
            int end = steps.get() + content.threads;
            inParallel(steps, () -> end, this::add);
        }
        return !hasFailed && !isFull;
    }

    /** {@return whether all data was removed again} Only for sessions and keys. */
    public boolean empty() {
        hasFailed = false;
        inParallel(removed, steps::get, this::remove);
        return !hasFailed;
    }

    private boolean remove(int step) {
        if (content == Content.REDIS_VALUES) {
            return redis("DEL", "filler/" + step).startsWith(":");
        }
        var unused = leader.wire()
                .sessions(CALL_TIMEOUT)
                .closeSession(CloseSessionRequest.newBuilder()
                        .setSessionId(session(step))
                        .build());
        return true;
    }

    private void inParallel(AtomicInteger next, IntSupplier end, IntPredicate action) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < content.threads; i++) {
                threads.execute(() -> {
                    while (!hasFailed && next.get() < end.getAsInt()) {
                        repeat(next.getAndIncrement(), action);
                    }
                });
            }
        }
    }

    /** Repeats a step until it has an answer. */
    private void repeat(int step, IntPredicate action) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!hasFailed) {
            try {
                if (action.test(step)) {
                    return;
                }
            } catch (StatusRuntimeException e) {
                ErrorReason reason = StatusMapper.reason(e).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
                if (reason == ErrorReason.LIMIT_REACHED) {
                    isFull = true;
                }
                if (reason == ErrorReason.LIMIT_REACHED || reason == ErrorReason.NO_SUCH_SESSION) {
                    return;
                }
            }
            if (System.nanoTime() - deadline > 0) {
                hasFailed = true;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
            findLeader();
        }
    }

    private void findLeader() {
        cluster.presentLeader().ifPresent(found -> leader = found);
        leader.status().ifPresent(status -> leaseTime = status.getLeaseTime());
    }

    private boolean add(int step) {
        if (step % STEPS_PER_TAG == 0) {
            findLeader();
        }
        switch (content) {
            case SMALL_LEASES -> acquire("filler/" + step, step, 0);
            case WAITING_CLIENTS -> acquire("filler/" + step % QUEUES, step, TTL_MILLIS);
            case LARGEST_VALUES -> openLargeSession(step);
            case REDIS_VALUES -> {
                String reply = redis("SET", "filler/" + step, "x".repeat(REDIS_VALUE_BYTES));
                if (reply.startsWith("-OOM") || reply.contains("limit reached")) {
                    isFull = true;
                }
                return isFull || reply.equals("+OK");
            }
        }
        return true;
    }

    private void acquire(String name, int step, long waitMillis) {
        var unused = leader.wire()
                .locks(CALL_TIMEOUT)
                .acquire(AcquireRequest.newBuilder()
                        .setName(name)
                        .setOwner(Owner.newBuilder().setId("owner-" + step))
                        .setTag(WireConnection.newTag(leaseTime))
                        .setTtlMs(TTL_MILLIS)
                        .setWaitMs(waitMillis)
                        .setBlockMs(1)
                        .build());
    }

    private void openLargeSession(int step) {
        var unusedSession = leader.wire()
                .sessions(CALL_TIMEOUT)
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(session(step))
                        .setIssuedAt(leaseTime)
                        .setTtlMs(TTL_MILLIS)
                        .setMetadata(wide("", Bounds.MAX_METADATA_BYTES))
                        .build());
        AcquireAllRequest.Builder request = AcquireAllRequest.newBuilder()
                .setOwner(Owner.newBuilder().setSessionId(session(step)))
                .setTag(RequestTag.newBuilder().setNumber(1));
        for (int i = 0; i < LOCKS_PER_SET; i++) {
            request.addWantsBuilder()
                    .setName(wide("filler/" + step + "/" + i, Bounds.MAX_NAME_BYTES))
                    .setTerms(Terms.newBuilder().setValue(wide("", Bounds.MAX_VALUE_BYTES)));
        }
        var unused = leader.wire().locks(CALL_TIMEOUT).acquireAll(request.build());
    }

    /** {@return a text of this size in UTF-8 that needs two bytes of heap for each character} */
    private static String wide(String start, int bytes) {
        return start + "\u20ac" + "x".repeat(bytes - start.length() - 3);
    }

    private ByteString session(int step) {
        return ByteString.copyFrom(
                ByteBuffer.allocate(2 * Long.BYTES).putLong(id).putLong(step).flip());
    }

    private String redis(String... words) {
        return RespClient.lastReply(
                leader.listens().portAddress("redis"), List.of(List.of("AUTH", HarnessToken.VALUE), List.of(words)));
    }
}
