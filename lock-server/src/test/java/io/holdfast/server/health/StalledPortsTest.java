package io.holdfast.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StalledPortsTest {
    private long nanos;
    private final StalledPorts ports = new StalledPorts(Duration.ofSeconds(5), () -> nanos);
    private final Queue<Runnable> blocked = new ArrayDeque<>();

    @BeforeEach
    void watch() {
        ports.watch("client", List.<Executor>of(Runnable::run));
        ports.watch("etcd", List.<Executor>of(Runnable::run, blocked::add));
        ports.poll();
    }

    @Test
    void a_port_is_stalled_while_one_of_its_threads_runs_no_task() {
        pollEachSecond(5);
        assertThat(ports.trouble()).isEmpty();

        pollEachSecond(1);
        assertThat(ports.trouble())
                .contains(new Trouble(
                        Trouble.Kind.PORT_STALLED, "a thread of the etcd port has served no client for 6 s"));
        assertThat(blocked).hasSize(1);

        blocked.remove().run();
        ports.poll();
        assertThat(ports.trouble()).isEmpty();
    }

    @Test
    void a_pause_of_the_whole_process_stalls_no_port() {
        nanos += Duration.ofMinutes(1).toNanos();
        ports.poll();

        assertThat(ports.trouble()).isEmpty();
    }

    private void pollEachSecond(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nanos += Duration.ofSeconds(1).toNanos();
            ports.poll();
        }
    }
}
