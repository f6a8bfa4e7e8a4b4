package io.holdfast.statemachine.ratis.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotPolicyTest {
    private final SnapshotPolicy policy = new SnapshotPolicy(1_000, 100, Duration.ofNanos(50), 2);

    @Test
    void a_snapshot_is_due_after_250_000_entries_even_if_they_are_small_and_change_nothing() {
        SnapshotPolicy usual = SnapshotPolicy.DEFAULT;
        SnapshotPolicy.ChangeCounts none = new SnapshotPolicy.ChangeCounts(0, 0, 0);

        assertThat(usual.isDue(249_000 * usual.countedBytes(70), none, 0)).isFalse();
        assertThat(usual.isDue(250_000 * usual.countedBytes(70), none, 0)).isTrue();
        assertThat(usual.countedBytes(4_096)).isEqualTo(4_096);
    }

    @Test
    void a_snapshot_is_due_at_once_if_the_names_of_deleted_records_need_8_mib() {
        assertThat(policy.isDue(0, new SnapshotPolicy.ChangeCounts(1, 0, (8 << 20) - 1), 0))
                .isFalse();
        assertThat(policy.isDue(0, new SnapshotPolicy.ChangeCounts(1, 0, 8 << 20), 0))
                .isTrue();
    }

    @Test
    void later_members_have_lower_limits_and_a_longer_interval() {
        SnapshotPolicy all = new SnapshotPolicy(1_200, 60, Duration.ofSeconds(12), 3);

        assertThat(all.staggered(0, 3)).isEqualTo(all);
        assertThat(all.staggered(1, 3)).isEqualTo(new SnapshotPolicy(1_100, 55, Duration.ofSeconds(13), 3));
        assertThat(all.staggered(2, 3)).isEqualTo(new SnapshotPolicy(1_000, 50, Duration.ofSeconds(14), 3));
        assertThat(new SnapshotPolicy(1, 1, Duration.ZERO, 2).staggered(4, 5).logBytes())
                .isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "999,  99, 1000, false",
        "1000,  0,    0, true",
        "0,   100,   49, false",
        "0,   100,   50, true",
        "0,   399,   49, false",
        "0,   400,    0, true",
    })
    void a_snapshot_is_due_after_enough_log_or_changes_but_not_too_often(
            long logged, int changes, long after, boolean due) {
        assertThat(policy.isDue(logged, new SnapshotPolicy.ChangeCounts(changes, 0, 0), after))
                .isEqualTo(due);
    }

    @ParameterizedTest
    @CsvSource({"0, 100000, 599, false", "0, 100, 600, true", "1, 99, 600, true", "0, 99, 600, false"})
    void history_counts_only_after_twelve_intervals(int live, int history, long after, boolean due) {
        assertThat(policy.isDue(0, new SnapshotPolicy.ChangeCounts(live, history, 0), after))
                .isEqualTo(due);
    }
}
