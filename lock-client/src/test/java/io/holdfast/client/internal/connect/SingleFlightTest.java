package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SingleFlightTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @Test
    void the_thread_that_runs_the_task_does_not_wait_for_itself() throws InterruptedException {
        SingleFlight flight = new SingleFlight(ClientClock.SYSTEM, it -> new IllegalStateException("waited for " + it));
        List<String> finished = new ArrayList<>();

        flight.run(TIMEOUT, outer -> {
            flight.run(TIMEOUT, inner -> finished.add("inner"));
            finished.add("outer");
        });

        assertThat(finished).containsExactly("inner", "outer");
    }
}
