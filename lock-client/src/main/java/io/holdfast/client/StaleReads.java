package io.holdfast.client;

import io.grpc.MethodDescriptor;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListLocksResponse;
import io.holdfast.v1.LockServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the state of one node without the leader, so these calls work even if there is none. The answers tell how old
 * they can be. Thread safe.
 */
public final class StaleReads {
    private static final Duration LIMIT_PER_NODE = Duration.ofSeconds(1);

    private final Router router;

    StaleReads(Router router) {
        this.router = router;
    }

    static GetLockRequest lockRequest(String name, boolean isStale) {
        return GetLockRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setStale(isStale)
                .build();
    }

    /** Creates the request for the locks after those that were already read. */
    static ListLocksRequest pageRequest(String prefix, List<LockInfo> before, boolean isStale) {
        return ListLocksRequest.newBuilder()
                .setPrefix(RequestFields.text("prefix", prefix))
                .setAfter(before.isEmpty() ? "" : before.get(before.size() - 1).name())
                .setStale(isStale)
                .build();
    }

    /**
     * Returns the state of a lock.
     *
     * @param name the lock
     * @return the answer of the first node that responds: the lock, or empty if it is free
     * @throws HoldfastException if no node answers, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public StaleRead<Optional<LockInfo>> get(String name) throws InterruptedException {
        GetLockResponse response = call(LockServiceGrpc.getGetLockMethod(), lockRequest(name, true));
        Optional<LockInfo> lock =
                response.hasLock() ? Optional.of(ResponseReader.lock(response.getLock())) : Optional.empty();
        return seen(lock, response.getHeader(), age(response.getHeader()));
    }

    /**
     * Lists the locks that are not free.
     *
     * @param prefix the start of their names; empty for all locks
     * @return the locks, sorted by name. They are read in several steps: the log index is that of the last one, the age
     *     is the greatest
     * @throws HoldfastException if no node answers, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public StaleRead<List<LockInfo>> list(String prefix) throws InterruptedException {
        List<LockInfo> all = new ArrayList<>();
        StaleRead<?> last = forEachPage(prefix, page -> all.addAll(page.value()));
        return new StaleRead<>(List.copyOf(all), last.node(), last.appliedIndex(), last.age());
    }

    /**
     * Reads the same locks as {@link #list} in pages, so that a large store needs little memory.
     *
     * @param prefix the start of their names; empty for all locks
     * @param receiver gets at least one page, which can be empty, with the greatest age of the pages until then
     * @return the last page
     * @throws HoldfastException if no node answers, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public StaleRead<List<LockInfo>> forEachPage(String prefix, Consumer<StaleRead<List<LockInfo>>> receiver)
            throws InterruptedException {
        Optional<Duration> oldest = Optional.of(Duration.ZERO);
        List<LockInfo> locks = List.of();
        while (true) {
            ListLocksResponse page = call(LockServiceGrpc.getListLocksMethod(), pageRequest(prefix, locks, true));
            locks = page.getLocksList().stream().map(ResponseReader::lock).toList();
            Optional<Duration> age = age(page.getHeader());
            oldest = oldest.flatMap(before -> age.map(it -> it.compareTo(before) > 0 ? it : before));
            StaleRead<List<LockInfo>> seen = seen(locks, page.getHeader(), oldest);
            receiver.accept(seen);
            if (!page.getMore() || locks.isEmpty()) {
                return seen;
            }
        }
    }

    /** Asks one node after the other until one answers. */
    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws InterruptedException {
        List<String> endpoints = router.cluster().addresses().endpoints();
        for (String endpoint : endpoints.subList(0, endpoints.size() - 1)) {
            try {
                return router.callNode(endpoint, method, request, LIMIT_PER_NODE);
            } catch (HoldfastException.Unavailable e) {
                // the next one may answer
            }
        }
        return router.callNode(endpoints.get(endpoints.size() - 1), method, request, LIMIT_PER_NODE);
    }

    private static Optional<Duration> age(AnswerHeader header) {
        return header.hasAgeMs() ? Optional.of(Duration.ofMillis(header.getAgeMs())) : Optional.empty();
    }

    private static <T> StaleRead<T> seen(T value, AnswerHeader header, Optional<Duration> age) {
        return new StaleRead<>(value, header.getNodeId(), header.getAppliedIndex(), age);
    }
}
