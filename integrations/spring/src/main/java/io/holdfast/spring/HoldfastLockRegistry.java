package io.holdfast.spring;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.RenewalTerms;
import java.time.Duration;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * The locks of a Holdfast cluster as a lock registry of Spring Integration. Thread safe.
 *
 * <p>The key of a lock is its name in the cluster. The client renews a lock until it is unlocked, so a renewal task is
 * not needed.
 */
public final class HoldfastLockRegistry extends FencedLockRegistry
        implements RenewableLockRegistry<HoldfastRegistryLock>, ExpirableLockRegistry<HoldfastRegistryLock> {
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
     * @param ttl how long a lock stays locked after its process has died, 100 ms to 400 days
     * @param terms until when to renew locks. With {@link RenewalTerms#interruptingHolder}, a thread that loses its
     *     lock is interrupted
     */
    public HoldfastLockRegistry(HoldfastClient client, Duration ttl, RenewalTerms terms) {
        this(client, ttl, terms, "");
    }

    HoldfastLockRegistry(HoldfastClient client, Duration ttl, RenewalTerms terms, String value) {
        super(client, ttl, terms, value);
    }

    @Override
    public HoldfastRegistryLock obtain(Object lockKey) {
        return new HoldfastRegistryLock(byTtl(lockKey), ttl, entered);
    }
}
