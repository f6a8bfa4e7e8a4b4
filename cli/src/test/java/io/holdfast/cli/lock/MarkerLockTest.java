package io.holdfast.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.cli.schedule.FixedPeriods;
import io.holdfast.client.Holder;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.testing.InMemoryHoldfast;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Periods in a cluster that still has feature level 13. */
final class MarkerLockTest {
    private static final JobStart.Period PERIOD =
            new FixedPeriods(Duration.ofDays(1), ZoneOffset.UTC).periodAt(Instant.parse("2027-01-04T02:00:00Z"));

    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();

    @AfterEach
    void close() {
        holdfast.close();
    }

    @Test
    void the_marker_has_the_name_ttl_and_values_of_the_last_release() throws Exception {
        MarkerLock withoutLock = marker(false);
        withoutLock.beforeAcquire();
        withoutLock.giveUp();
        MarkerLock first = marker(false);
        first.beforeAcquire();
        assertThatThrownBy(marker(false)::beforeAcquire).hasMessage("skipped: another run has this period");
        first.ended(3);

        Holder stored = holdfast.client()
                .get("report@1d@2027-01-04T00:00", false)
                .orElseThrow()
                .holders()
                .getFirst();
        assertThat(stored.ttl()).isEqualTo(Duration.ofHours(46).minusSeconds(10));
        assertThat(stored.terms().value()).isEqualTo("failed with exit code 3");
        assertThatThrownBy(marker(false)::beforeAcquire).hasMessageContaining("has failed (exit code 3)");
    }

    @Test
    void if_failed_runs_are_repeated_only_a_success_takes_the_marker() throws Exception {
        for (int exitCode : new int[] {3, 0}) {
            MarkerLock start = marker(true);
            start.beforeAcquire();
            start.afterAcquire();
            start.ended(exitCode);
        }

        assertThatThrownBy(marker(true)::afterAcquire).hasMessage("skipped: another run has this period");
    }

    private MarkerLock marker(boolean repeatsFailed) {
        return new MarkerLock(holdfast.client(), LockRequest.of("report"), PERIOD, repeatsFailed);
    }
}
