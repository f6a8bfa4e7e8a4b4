package io.holdfast.jepsen.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class ClusterFaultsTest {
    @Test
    void a_repeated_action_counts_although_its_fault_ends_before_the_first_answer() throws Exception {
        var isSent = new CountDownLatch(1);
        Nemesis distant = ClusterFaults.repeat("transferring leadership", "transfers", targets -> {
            isSent.countDown();
            try {
                Thread.sleep(Duration.ofMillis(300));
                return 1;
            } catch (InterruptedException e) {
                return 0;
            }
        });

        Fault fault = distant.start(null, new Random(1));
        isSent.await();

        assertThat(fault.end().get()).endsWith(" transfers");
    }
}
