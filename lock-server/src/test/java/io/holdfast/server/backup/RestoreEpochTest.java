package io.holdfast.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import java.time.Instant;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RestoreEpochTest {
    /** When the first backup was made. */
    private static final long MADE = 1_800_000_000;

    private static final long INDEX = 5_000;

    /** More log entries than a cluster commits in a second. */
    private static final long RATE = 10_000;

    private static long start(long index, long made, long epoch) throws BadEpochException {
        return index + choose(OptionalLong.of(epoch), index, made, epoch).indexesAhead();
    }

    private static RestoreEpoch choose(OptionalLong given, long index, long made, long now) throws BadEpochException {
        return RestoreEpoch.choose(given, index, Instant.ofEpochSecond(made), Instant.ofEpochSecond(now));
    }

    @Test
    void each_restore_starts_after_all_earlier_clusters_whichever_backup_it_uses() throws BadEpochException {
        long withoutEpoch = INDEX + (1L << 34); // as older versions restored
        long first = start(INDEX, MADE, MADE + 100);
        long sameFile = start(INDEX, MADE, MADE + 200);
        long ofRestoredCluster = start(sameFile + 50 * RATE, MADE + 250, MADE + 300);
        long firstFileAgain = start(INDEX, MADE, MADE + 400);

        assertThat(first).isGreaterThan(withoutEpoch + 50 * RATE);
        assertThat(sameFile).isGreaterThan(first + 100 * RATE);
        assertThat(ofRestoredCluster).isGreaterThan(sameFile + 100 * RATE);
        assertThat(firstFileAgain).isGreaterThan(ofRestoredCluster + 100 * RATE).isLessThan(1L << 47);
    }

    @Test
    void a_backup_whose_index_is_ahead_of_the_clock_is_still_overtaken() throws BadEpochException {
        long index = start(INDEX, MADE, MADE + 1_000);

        assertThat(start(index, MADE, MADE + 10)).isGreaterThan(index + 10 * RATE);
    }

    @Test
    void a_single_node_uses_the_present_time() throws BadEpochException {
        assertThat(choose(OptionalLong.empty(), INDEX, MADE, MADE + 7))
                .isEqualTo(choose(OptionalLong.of(MADE + 7), INDEX, MADE, MADE + 60));
    }

    @Test
    void the_start_index_shows_the_epoch() throws BadEpochException {
        for (long index : new long[] {INDEX, start(INDEX, MADE, MADE + 1_000) + 77}) {
            assertThat(RestoreEpoch.secondsOf(start(index, MADE, MADE + 9), index, Instant.ofEpochSecond(MADE)))
                    .isEqualTo(MADE + 9);
        }
    }

    @Test
    void an_old_epoch_gets_a_warning_that_names_the_present_one() {
        Instant now = Instant.ofEpochSecond(MADE + 601);

        assertThat(RestoreEpoch.warning(MADE + 1, now, "")).isEmpty();
        assertThat(RestoreEpoch.warning(MADE, now, RestoreEpoch.advice(now)).orElse(""))
                .contains("an earlier restore had this epoch", "--epoch " + (MADE + 601));
    }

    @Test
    void an_epoch_before_the_backup_or_in_the_future_is_refused() {
        assertThatThrownBy(() -> choose(OptionalLong.of(2), INDEX, MADE, MADE + 9))
                .hasMessageContainingAll("earlier than the backup", "--epoch " + (MADE + 9));
        assertThatThrownBy(() -> choose(OptionalLong.of(MADE * 1_000), INDEX, MADE, MADE + 9))
                .hasMessageContainingAll("in the future", "--epoch " + (MADE + 9));
    }
}
