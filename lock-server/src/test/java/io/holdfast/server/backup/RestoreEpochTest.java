package io.holdfast.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RestoreEpochTest {
    /** When the first backup was made. */
    private static final long MADE = 1_800_000_000;

    private static final long INDEX = 5_000;

    /** More log entries than a cluster commits in a second. */
    private static final long RATE = 10_000;

    private static long start(long index, long made, long epoch) throws BadEpochException {
        return index + choose(index, made, epoch).indexesAhead();
    }

    private static RestoreEpoch choose(long index, long made, long now) throws BadEpochException {
        return RestoreEpoch.choose(index, Instant.ofEpochSecond(made), Instant.ofEpochSecond(now));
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
    void members_that_are_restored_at_the_same_time_get_different_epochs() {
        Instant now = Instant.ofEpochSecond(MADE, 500);
        assertThat(IntStream.range(0, 5).mapToObj(it -> RestoreEpoch.nextSecondOf(it, 5, now)))
                .doesNotHaveDuplicates()
                .allSatisfy(it -> assertThat(it).isAfter(now).isBefore(now.plusSeconds(6)));
    }

    @Test
    void a_clock_before_the_backup_is_refused() {
        assertThatThrownBy(() -> choose(INDEX, MADE, MADE - 1))
                .hasMessageContainingAll("the backup was made at", "The clock of this host shows");
    }
}
