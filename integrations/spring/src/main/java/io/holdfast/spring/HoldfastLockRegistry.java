package io.holdfast.spring;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.client.RenewalTerms;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * The locks of a Holdfast cluster as a lock registry of Spring Integration. Thread safe.
 *
 * <p>The key of a lock is its name in the cluster. The client renews a lock until it is unlocked, so a renewal task is
 * not needed.
 */
public final class HoldfastLockRegistry implements RenewableLockRegistry<HoldfastRegistryLock>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HoldfastLockRegistry.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final LeaseListener NO_LISTENER = (grant, reason) -> {};

    private final HoldfastClient client;
    private final Duration ttl;
    private final RenewalTerms terms;
    private final AtomicInteger entered = new AtomicInteger();

    /**
     * Creates a registry whose locks have a TTL of 10 s.
     *
     * @param client the caller closes it, after this registry
     */
    public HoldfastLockRegistry(HoldfastClient client) {
        this(client, Duration.ofSeconds(10), RenewalTerms.PLAIN);
    }

    /**
     * Creates a registry with other settings.
     *
     * @param client the caller closes it, after this registry
     * @param ttl how long a lock stays locked after its process has died, 100 ms to 24 h
     * @param terms until when to renew locks. With {@link RenewalTerms#interruptingHolder}, a thread that loses its
     *     lock is interrupted
     */
    public HoldfastLockRegistry(HoldfastClient client, Duration ttl, RenewalTerms terms) {
        this.client = client;
        this.ttl = ttl;
        this.terms = terms;
    }

    /**
     * Returns a lock. Two calls with the same key return the same lock, although the objects can differ.
     *
     * @param lockKey the name of the lock, a string of 1 to 512 bytes
     * @return the lock, which uses no resources until it is locked
     * @throws IllegalArgumentException if the key is not a string, because another process might write it differently
     */
    @Override
    public HoldfastRegistryLock obtain(Object lockKey) {
        if (!(lockKey instanceof String name)) {
            throw new IllegalArgumentException("the key of a lock must be a string, not a "
                    + lockKey.getClass().getName());
        }
        return new HoldfastRegistryLock(
                lease -> client.locks().lock(LockRequest.of(name).withTtl(lease), terms, NO_LISTENER), ttl, entered);
    }

    /**
     * Renews a lock now. The client also does this by itself.
     *
     * @param lockKey the name of the lock, which the current thread must hold
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws IllegalStateException if the lock was lost or is being revoked
     * @throws HoldfastException if no leader answers in time
     */
    @Override
    public void renewLock(Object lockKey) {
        renewLock(lockKey, ttl);
    }

    /**
     * Renews a lock with another TTL: if this process dies, the lock stays locked for that time. Never shortens the
     * lease.
     *
     * @param lockKey the name of the lock, which the current thread must hold
     * @param customTtl 100 ms to 24 h
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws IllegalStateException if the lock was lost or is being revoked
     * @throws HoldfastException if no leader answers in time
     */
    @Override
    public void renewLock(Object lockKey, Duration customTtl) {
        // The cluster shows the owner of a lock only to administrators, so it is taken from the grant.
        Grant grant = obtain(lockKey).grant();
        String name = grant.name();
        long token = grant.token();
        try {
            String owner = ((Owner.OneShot) grant.owner()).id();
            if (client.renew(name, owner, OptionalLong.of(token), Optional.of(customTtl)) instanceof Renewal.Renewed) {
                HoldfastRegistryLock.requireNoNotice(grant);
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
