package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.health.Trouble;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecordTroublesTest {
    private static final Duration LIMIT = Duration.ofDays(2);

    private static Optional<Trouble> onDay(int day, Optional<Integer> fetchedOnDay, Duration limit) {
        ClusterRecords records = new ClusterRecords(
                Map.of(),
                Map.of(),
                Set.of(),
                Set.of(),
                Set.of(),
                false,
                Optional.of(0L),
                fetchedOnDay.map(it -> Duration.ofDays(it).toMillis()));
        return RecordTroubles.notFetched(records, limit, Instant.EPOCH.plus(Duration.ofDays(day)));
    }

    @Test
    void backups_that_nobody_fetches_are_reported_after_the_limit() {
        assertThat(onDay(1, Optional.empty(), LIMIT)).isEmpty();
        assertThat(onDay(3, Optional.empty(), LIMIT).orElseThrow().kind()).isEqualTo(Trouble.Kind.BACKUP_NOT_FETCHED);
        assertThat(onDay(3, Optional.of(2), LIMIT)).isEmpty();
        assertThat(onDay(5, Optional.of(2), LIMIT).orElseThrow().message()).contains("since 1970-01-03");
        assertThat(onDay(5, Optional.empty(), Duration.ZERO)).isEmpty();
    }
}
