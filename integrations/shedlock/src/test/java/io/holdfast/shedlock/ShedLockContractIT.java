package io.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Acquisition;
import io.holdfast.client.LockInfo;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.testing.RealHoldfast;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The tests that ShedLock publishes for lock providers, which inherit from each other: plain, fuzz and extensible. */
class ShedLockContractIT extends AbstractExtensibleLockProviderIntegrationTest {
    private static RealHoldfast holdfast;

    @BeforeAll
    static void start() throws InterruptedException {
        holdfast = RealHoldfast.start();
        // A new leader lets no lease expire in its first second. The tests measure leases.
        LockRequest first = LockRequest.of("first lease").withTtl(Duration.ofMillis(100));
        var unused = holdfast.client().acquire(first); // on a busy machine it expires before the answer arrives
        Duration patience = Duration.ofSeconds(30);
        LockRequest next = first.withOwner(Owner.random()).withTtl(patience).withMaxWait(patience);
        assertThat(holdfast.client().acquire(next)).isInstanceOf(Acquisition.Granted.class);
    }

    @AfterAll
    static void stop() {
        holdfast.close();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return new HoldfastLockProvider(holdfast.client());
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(find(name)).isPresent();
    }

    @Override
    protected void assertUnlocked(String name) {
        assertThat(find(name)).isEmpty();
    }

    private static Optional<LockInfo> find(String name) {
        try {
            return holdfast.client().get(name, false);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** ShedLock's test uses 50 ms, and other providers replace it as well: the shortest lease of Holdfast is 100 ms. */
    @Override
    protected void doTestTimeout(Duration lockAtMostFor) throws InterruptedException {
        super.doTestTimeout(Duration.ofMillis(500));
    }
}
