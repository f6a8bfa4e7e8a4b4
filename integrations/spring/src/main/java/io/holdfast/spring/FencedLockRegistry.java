package io.holdfast.spring;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.client.RenewalTerms;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks of a Holdfast cluster, each with its fencing token. Each instance is also a {@code RenewableLockRegistry}
 * and an {@code ExpirableLockRegistry}. Thread safe.
 *
 * <p>The key of a lock is its name in the cluster. The client renews a lock until it is unlocked, so a renewal task is
 * not needed.
 */
public abstract class FencedLockRegistry implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FencedLockRegistry.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_VALUE_BYTES = 4096;
    private static final LeaseListener NO_LISTENER = (grant, reason) -> {};

    private final HoldfastClient client;
    private final RenewalTerms terms;
    private final String value;
    final Duration ttl;
    final AtomicInteger entered = new AtomicInteger();

    FencedLockRegistry(HoldfastClient client, Duration ttl, RenewalTerms terms, String value) {
        // A candidate for a leader repeats a refused request without a message, so the value is checked here.
        int bytes = value.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException(
                    "the value to publish has " + bytes + " bytes; it must have at most " + MAX_VALUE_BYTES);
        }
        this.client = client;
        this.ttl = ttl;
        this.terms = terms;
        this.value = value;
    }

    /**
     * Creates a registry that can publish a value with each lock.
     *
     * @param client the caller closes it, after this registry
     * @param ttl how long a lock stays locked after its process has died, 100 ms to 400 days
     * @param terms until when to renew locks. With {@link RenewalTerms#interruptingHolder}, a thread that loses its
     *     lock is interrupted
     * @param value is published with each lock, as by the leader of an election: up to 4,096 bytes; empty for none
     * @return the registry, which is a {@link HoldfastLockRegistry}
     */
    public static FencedLockRegistry create(HoldfastClient client, Duration ttl, RenewalTerms terms, String value) {
        return new HoldfastLockRegistry(client, ttl, terms, value);
    }

    /**
     * Returns a lock. Two calls with the same key return the same lock, although the objects can differ.
     *
     * @param lockKey the name of the lock, a string of 1 to 512 bytes
     * @return the lock, which uses no resources until it is locked
     * @throws IllegalArgumentException if the key is not a string, because another process might write it differently
     */
    public abstract FencedLock obtain(Object lockKey);

    /** {@return the lock of the client with this key, for each TTL} */
    Function<Duration, HoldfastLock> byTtl(Object lockKey) {
        if (!(lockKey instanceof String name)) {
            throw new IllegalArgumentException("the key of a lock must be a string, not a "
                    + lockKey.getClass().getName());
        }
        LockRequest request = LockRequest.of(name).withValue(value);
        return lease -> client.locks().lock(request.withTtl(lease), terms, NO_LISTENER);
    }

    /**
     * Does nothing, because this registry keeps nothing for a lock that is not held. Held locks are not affected.
     *
     * @param age in ms
     */
    public void expireUnusedOlderThan(long age) {}

    /**
     * Renews a lock now. The client also does this by itself.
     *
     * @param lockKey the name of the lock, which the current thread must hold
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws IllegalStateException if the lock was lost or is being revoked
     * @throws HoldfastException if no leader answers in time
     */
    public void renewLock(Object lockKey) {
        renewLock(lockKey, ttl);
    }

    /**
     * Renews a lock with another TTL: if this process dies, the lock stays locked for that time. Never shortens the
     * lease.
     *
     * @param lockKey the name of the lock, which the current thread must hold
     * @param customTtl 100 ms to 400 days
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws IllegalStateException if the lock was lost or is being revoked
     * @throws HoldfastException if no leader answers in time
     */
    public void renewLock(Object lockKey, Duration customTtl) {
        // The cluster shows the owner of a lock only to administrators, so it is taken from the grant.
        Grant grant = obtain(lockKey).grant();
        String name = grant.name();
        long token = grant.token();
        try {
            String owner = ((Owner.OneShot) grant.owner()).id();
            if (client.renew(name, owner, OptionalLong.of(token), Optional.of(customTtl)) instanceof Renewal.Renewed) {
                FencedLock.requireNoNotice(grant);
                return;
            }

        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(name + " is not renewed, because the thread was interrupted", e);
        }
        throw new IllegalStateException(name + " cannot be renewed, because it was lost (token " + token + ")");
    }

    /**
     * Waits until the threads of this process have unlocked their locks, 5 s at most. Then the client can be closed.
     */
    @Override
    public void close() {
        long end = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        try {
            while (entered.get() > 0 && System.nanoTime() - end < 0) {
                TimeUnit.MILLISECONDS.sleep(1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (entered.get() > 0) {
            LOG.warn("Some locks are still in use. They become free when their leases expire");
        }
    }
}
