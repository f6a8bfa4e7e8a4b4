package io.holdfast.redis.failover;

import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** What one connection learns about the other nodes. The defaults are those of a healthy server without replicas. */
public interface Replication {
    /** A server without a cluster. */
    Replication NONE = new Replication() {};

    /** {@return whether this node can serve commands} */
    default boolean isServing() {
        return true;
    }

    /** {@return the reply to {@code SENTINEL}; empty if this connection must not see a Sentinel} */
    default Optional<RedisReply> sentinel(List<String> words) {
        return Optional.empty();
    }

    /** {@return the reply to {@code CLUSTER}; empty if this connection must not see a Redis Cluster} */
    default Optional<RedisReply> cluster(List<String> words) {
        return Optional.empty();
    }

    /** {@return how many followers certainly have each command that was answered} */
    default int certainCopies() {
        return 0;
    }

    /**
     * Waits until enough followers have the earlier commands of this connection.
     *
     * @param wanted their number
     * @param timeoutMillis 0 to wait without a limit
     * @param isWanted whether the client still waits
     * @return the number of followers that are known to have the commands, on any thread
     */
    default CompletionStage<Integer> awaitCopies(long wanted, long timeoutMillis, BooleanSupplier isWanted) {
        return CompletableFuture.completedFuture(certainCopies());
    }
}
