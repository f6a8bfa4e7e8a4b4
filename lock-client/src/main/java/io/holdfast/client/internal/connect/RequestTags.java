package io.holdfast.client.internal.connect;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.Optional;

/** Creates the tags by which the cluster recognizes a repeated request. Thread safe. */
public final class RequestTags {
    private final Router router;

    public RequestTags(Router router) {
        this.router = router;
    }

    /** A request that carries a tag. */
    public interface Tagged<T> {
        T run(RequestTag tag) throws InterruptedException;
    }

    /** Runs a request with a new tag. */
    public <T> T with(Tagged<T> request) throws InterruptedException {
        return with(Optional.empty(), router.timeout(), request);
    }

    /**
     * Runs a request with a new tag. If the cluster refuses it because of its lease time, and no earlier attempt can
     * have had an effect, it is sent again with the present lease time.
     *
     * @param givenId an id from the caller, with which another process may repeat the request
     * @param timeout how long to search for a node that reports the lease time
     */
    public <T> T with(Optional<String> givenId, Duration timeout, Tagged<T> request) throws InterruptedException {
        for (boolean isFirst = true; ; isFirst = false) {
            RequestTag tag = create(givenId, timeout);
            String cluster = router.cluster().clusterId();
            long start = router.clock().nanoTime();
            try {
                return request.run(tag);
            } catch (HoldfastException.TooLate e) {
                router.cluster().forgetLeaseTime();
                // Earlier attempts that went to a cluster which has been replaced since then no longer count.
                boolean isReplaced =
                        !cluster.isEmpty() && !cluster.equals(router.cluster().clusterId());
                boolean isSafe = isReplaced || !(e.mayHaveTakenEffect() || givenId.isPresent());
                // A tag also becomes too old while its call waits in the queue of this client.
                boolean hasWaited = router.clock().nanoTime() - start > timeout.toNanos();
                if (!isSafe || !(isFirst || hasWaited)) {
                    throw e;
                }
            }
        }
    }

    private RequestTag create(Optional<String> givenId, Duration timeout) throws InterruptedException {
        return RequestTag.newBuilder()
                .setId(givenId.map(id -> RequestFields.id("request", id)).orElseGet(RequestFields::randomId))
                .setIssuedAt(router.leaseTime(timeout))
                .build();
    }
}
