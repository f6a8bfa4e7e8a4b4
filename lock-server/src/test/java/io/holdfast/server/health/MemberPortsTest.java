package io.holdfast.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MemberPortsTest {
    private long now;
    private Set<String> blocked = Set.of("n3");
    private final MemberPorts ports = new MemberPorts(
            id -> CompletableFuture.completedFuture(Optional.of(id + " refuses").filter(it -> blocked.contains(id))),
            () -> now);

    @Test
    void a_member_that_runs_behind_a_closed_port_is_reported_after_some_time_and_until_it_opens() {
        pass(8, "n2", "n3");
        assertThat(ports.trouble()).isEmpty();

        pass(6, "n2", "n3");
        assertThat(ports.trouble().orElseThrow().message()).endsWith(": n3 refuses");

        blocked = Set.of();
        pass(2, "n2", "n3");
        assertThat(ports.trouble()).isEmpty();
    }

    @Test
    void a_member_that_is_down_or_has_just_started_is_not_reported() {
        pass(20, "n2", "n3");

        pass(1, "n2");
        assertThat(ports.trouble()).isEmpty();

        pass(8, "n2", "n3");
        assertThat(ports.trouble()).isEmpty();
    }

    private void pass(int seconds, String... followers) {
        for (int i = 0; i < 4 * seconds; i++) {
            now += 250_000_000;
            ports.poll(Set.of(followers));
        }
    }
}
