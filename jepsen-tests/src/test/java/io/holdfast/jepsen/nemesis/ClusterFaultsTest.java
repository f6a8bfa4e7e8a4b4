package io.holdfast.jepsen.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class ClusterFaultsTest {
    @Test
    void a_repeated_action_counts_although_its_fault_ends_before_the_first_answer() throws Exception {
        var isSent = new CountDownLatch(1);
        Fault fault = ClusterFaults.startRepeating("transferring leadership", "transfers", () -> {
            isSent.countDown();
            try {
                Thread.sleep(Duration.ofMillis(300));
                return 1;
            } catch (InterruptedException e) {
                return 0;
            }
        });

        isSent.await();

        assertThat(fault.end().get()).endsWith(" transfers");
    }
}
