package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.internal.connect.AdmissionLock.Turn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdmissionLockTest {
    private final AdmissionLock lock = new AdmissionLock();
    private final List<Turn> served = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    private void beginToWait(Turn turn) {
        Thread thread = new Thread(() -> lock.run(turn, () -> served.add(turn)));
        threads.add(thread);
        thread.start();
        await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> thread.getState()
                        == (turn == Turn.RENEWAL ? Thread.State.TIMED_WAITING : Thread.State.WAITING));
    }

    @Test
    void a_renewal_is_served_before_all_callers_that_wait() throws InterruptedException {
        lock.run(Turn.OPEN_CALL, () -> {
            for (int i = 0; i < 20; i++) {
                beginToWait(i % 2 == 0 ? Turn.NEW_CALL : Turn.OPEN_CALL);
            }
            beginToWait(Turn.RENEWAL);
        });
        for (Thread thread : threads) {
            thread.join();
        }

        assertThat(served).hasSize(21).startsWith(Turn.RENEWAL);
    }
}
