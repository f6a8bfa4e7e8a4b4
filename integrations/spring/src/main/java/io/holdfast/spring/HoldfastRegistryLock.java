package io.holdfast.spring;

import io.holdfast.client.HoldfastLock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.springframework.integration.support.locks.DistributedLock;

/** A {@link FencedLock} as a {@code DistributedLock} of Spring Integration. Thread safe. */
public final class HoldfastRegistryLock extends FencedLock implements DistributedLock {
    HoldfastRegistryLock(Function<Duration, HoldfastLock> byTtl, Duration ttl, AtomicInteger entered) {
        super(byTtl, ttl, entered);
    }
}
