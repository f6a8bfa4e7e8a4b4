package io.holdfast.jepsen.longrun;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each run has one sample in each of 60 minutes. */
class TrendTest {
    private static boolean levelsOff(NodeResource resource, LongUnaryOperator valueAtMinute) {
        return new Trend(
                        "n1",
                        resource,
                        LongStream.range(0, 60).map(valueAtMinute).boxed().toList())
                .levelsOff();
    }

    @ParameterizedTest
    @EnumSource
    void steady_growth_fails_also_on_top_of_a_large_value(NodeResource resource) {
        assertThat(levelsOff(resource, minute -> 1_000 + 2 * minute)).isFalse();
    }

    @Test
    void growth_fails_although_each_snapshot_frees_more_than_that() {
        assertThat(levelsOff(NodeResource.HEAP, minute -> 50 + minute / 2 + 10 * (minute % 4)))
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"HEAP", "THREADS"})
    void growth_that_begins_in_the_last_third_fails(NodeResource resource) {
        assertThat(levelsOff(resource, minute -> Math.max(40, minute))).isFalse();
    }

    @Test
    void a_peak_in_the_middle_third_does_not_hide_growth() {
        assertThat(levelsOff(NodeResource.OPEN_FILES, minute -> minute == 30 ? 5_000 : 100 + minute))
                .isFalse();
    }

    @Test
    void a_cache_that_fills_during_the_first_half_levels_off() {
        assertThat(levelsOff(NodeResource.HEAP, minute -> 10 * Math.min(minute, 30)))
                .isTrue();
    }

    @Test
    void a_log_that_grows_between_snapshots_levels_off() {
        assertThat(levelsOff(NodeResource.DISK, minute -> 20 + 8 * (minute % 7)))
                .isTrue();
    }

    @Test
    void a_heap_that_fills_faster_but_returns_to_the_same_value_levels_off() {
        assertThat(levelsOff(NodeResource.HEAP, minute -> 60 + (minute < 40 ? 1 : 8) * (minute % 5)))
                .isTrue();
    }

    @Test
    void a_peak_at_the_end_is_no_growth() {
        assertThat(levelsOff(NodeResource.OPEN_FILES, minute -> minute == 59 ? 5_000 : 100))
                .isTrue();
    }
}
