package io.holdfast.bench.load;

import static io.holdfast.bench.load.Failover.CALM_RENEWALS;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.bench.system.LockSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class FailoverTest {
    /** After the calm renewals, 20 get no answer, and then the lease is gone. */
    private static final class LosingService implements LockSystem.Leader {
        private final AtomicInteger renewals = new AtomicInteger();
        private int revivals;

        @Override
        public LockSystem.Leadership leadership() throws IOException {
            ProcessHandle process = new ProcessBuilder("sleep", "600").start().toHandle();
            return new LockSystem.Leadership(process, () -> renewals.get() > CALM_RENEWALS);
        }

        @Override
        public Callable<Boolean> newLease(Duration ttl) {
            renewals.set(0);
            return () -> {
                int late = renewals.incrementAndGet() - CALM_RENEWALS;
                if (late > 0 && late <= 20) {
                    throw new IOException("no leader");
                }
                return late <= 0;
            };
        }

        @Override
        public void revive() {
            revivals++;
        }
    }

    @Test
    void failed_attempts_count_as_time_and_an_ended_lease_as_lost() throws Exception {
        LosingService service = new LosingService();

        Map<String, Double> figures = new Failover(service).run();

        assertThat(figures).containsEntry("killedLost", 1.0).containsEntry("frozenLost", 1.0);
        assertThat(figures.get("frozenRenewalMs"))
                .as("20 attempts, 10 ms apart")
                .isGreaterThan(190);
        assertThat(service.revivals).isEqualTo(2);
    }
}
