package io.holdfast.spring;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.RenewalTerms;
import java.time.Duration;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** The registry for Spring Integration 6, which has no {@code DistributedLock}. Thread safe. */
@SuppressWarnings({"rawtypes", "unchecked"}) // its interfaces have no type parameters
final class Integration6LockRegistry extends FencedLockRegistry
        implements RenewableLockRegistry, ExpirableLockRegistry {
    Integration6LockRegistry(HoldfastClient client, Duration ttl, RenewalTerms terms, String value) {
        super(client, ttl, terms, value);
    }

    @Override
    public FencedLock obtain(Object lockKey) {
        return new FencedLock(byTtl(lockKey), ttl, entered);
    }
}
