package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.ClusterProgress;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FreshnessTest {
    private long now = -5_000_000_000L;
    private Optional<ClusterProgress> heard = Optional.empty();
    private final Freshness freshness = new Freshness(() -> heard, Duration.ofMillis(750), () -> now);

    @Test
    void a_node_that_was_never_confirmed_as_current_does_not_know_its_age() {
        assertThat(freshness.ageMillis()).isEmpty();
        heard = behind(0);
        freshness.poll();
        assertThat(freshness.ageMillis()).isEmpty();
    }

    @Test
    void a_node_with_all_committed_entries_is_as_old_as_the_last_message_from_the_leader() {
        heard = current(40);
        assertThat(freshness.ageMillis()).hasValue(40);
    }

    @Test
    void the_age_of_a_lagging_or_disconnected_node_counts_from_when_it_was_last_current() {
        heard = current(0);
        freshness.poll();

        heard = behind(0);
        pass(300);
        assertThat(freshness.ageMillis()).hasValue(300);

        heard = Optional.empty();
        pass(500);
        assertThat(freshness.ageMillis()).hasValue(800);
    }

    @Test
    void a_message_received_just_after_a_freeze_is_old_and_does_not_count() {
        heard = current(0);
        freshness.poll();
        now += Duration.ofSeconds(30).toNanos();

        assertThat(freshness.ageMillis()).hasValue(30_000);
        freshness.poll();
        assertThat(freshness.ageMillis()).hasValue(30_000);

        pass(600);
        assertThat(freshness.ageMillis()).hasValue(0);
    }

    @Test
    void the_age_of_a_busy_node_follows_the_entries_that_it_has_applied() {
        for (int index = 10; index < 60; index += 10) {
            heard = Optional.of(new ClusterProgress(0, index, index - 5, true)); // always a few entries behind
            pass(250);
        }

        assertThat(freshness.ageMillis()).hasValue(250);
    }

    @Test
    void a_node_that_receives_nothing_of_the_log_has_no_age() {
        for (int index = 10; index < 2_000; index += 10) {
            heard = Optional.of(new ClusterProgress(0, index, 0, true));
            pass(250);
        }
        assertThat(freshness.ageMillis()).isEmpty();

        heard = Optional.of(new ClusterProgress(0, 2_000, 2_000, true));
        assertThat(freshness.ageMillis()).hasValue(0);
    }

    /** Two of five nodes are cut off, and the old leader is one of them: it stays leader until it notices. */
    @Test
    void a_leader_that_may_have_lost_its_majority_proves_nothing_until_it_commits_again() {
        heard = minority(0, 9);
        pass(0);
        pass(250);
        assertThat(freshness.ageMillis()).as("an old leader notices in time").hasValue(2_250);
        assertThat(freshness.silenceMillis()).hasValue(0);

        heard = minority(0, 10);
        pass(250);
        assertThat(freshness.ageMillis())
                .as("a majority was reachable since the last check")
                .hasValue(250);

        for (int i = 0; i < 4; i++) {
            pass(250);
        }
        assertThat(freshness.ageMillis()).as("nothing was committed since").hasValue(1_250);
    }

    private static Optional<ClusterProgress> minority(long millisAgo, long index) {
        return Optional.of(new ClusterProgress(millisAgo, index, index, false));
    }

    private void pass(long millis) {
        now += Duration.ofMillis(millis).toNanos();
        freshness.poll();
    }

    private static Optional<ClusterProgress> current(long millisAgo) {
        return Optional.of(new ClusterProgress(millisAgo, 9, 9, true));
    }

    private static Optional<ClusterProgress> behind(long millisAgo) {
        return Optional.of(new ClusterProgress(millisAgo, 9, 8, true));
    }
}
