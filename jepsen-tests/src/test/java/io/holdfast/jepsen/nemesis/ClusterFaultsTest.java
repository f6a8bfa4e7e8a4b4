package io.holdfast.jepsen.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class ClusterFaultsTest {
    @Test
    void a_repeated_action_counts_although_its_fault_ends_before_the_first_answer() throws Exception {
        var request = new CountDownLatch(1);
        var answer = new CountDownLatch(1);
        Fault fault = ClusterFaults.startRepeating("transferring leadership", "transfers", () -> {
            request.countDown();
            try {
                answer.await();
                return 1;
            } catch (InterruptedException e) {
                return 0;
            }
        });
        request.await();

        var effect = new FutureTask<String>(fault.end()::get);
        Thread ending = Thread.ofPlatform().start(effect);
        await().until(() -> ending.getState() != Thread.State.RUNNABLE);
        answer.countDown();

        assertThat(effect.get()).endsWith(" transfers");
    }
}
