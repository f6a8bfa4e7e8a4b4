package io.holdfast.core;

import static java.time.Duration.ofNanos;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the tables in the manual's reference of limits with the code. */
class LimitReferenceTest {
    private static final Path PAGE = Path.of("../docs/operators/limit-reference.md");

    @Test
    void each_limit_that_operators_can_change_has_its_default_and_highest_value() throws IOException {
        List<String> expected = Stream.of(Limit.values())
                .map(it -> String.format(Locale.ROOT, "| `%s` | %,d | %,d", it.key(), it.usual(), it.highest()))
                .toList();

        assertThat(rows("Limits that you can change"))
                .map(row -> row.substring(0, row.lastIndexOf(" | ")))
                .containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void each_fixed_limit_has_the_value_of_the_code() throws IOException {
        Limits store = Limits.DEFAULT;
        long graceHours = ofNanos(Bounds.MAX_GRACE_NANOS).toHours();

        assertThat(rows("Fixed limits"))
                .containsExactlyInAnyOrder(
                        row("name of a lock", Bounds.MAX_NAME_BYTES, "bytes"),
                        row("id of an owner", Bounds.MAX_OWNER_BYTES, "bytes"),
                        row("label of an owner", Bounds.MAX_LABEL_BYTES, "bytes"),
                        row("value of a hold", Bounds.MAX_VALUE_BYTES, "bytes"),
                        row("reason of a revocation", Bounds.MAX_REASON_BYTES, "bytes"),
                        row("shortest TTL", ofNanos(Bounds.MIN_TTL_NANOS).toMillis(), "ms"),
                        row("longest TTL", ofNanos(Bounds.MAX_TTL_NANOS).toDays(), "days"),
                        row("lock-delay", ofNanos(Bounds.MAX_LOCK_DELAY_NANOS).toHours(), "h"),
                        row("grace period of a revocation", graceHours, "h"),
                        row("capacity of a semaphore", Bounds.MAX_CAPACITY, "permits"),
                        row("stored events", store.events(), "events"),
                        row("answers that a session has not acknowledged", store.openRequestsPerSession(), "answers"),
                        row("answers that the store remembers by request id", store.finishedRequests(), "answers"));
    }

    private static String row(String what, long limit, String unit) {
        return String.format(Locale.ROOT, "| %s | %,d %s |", what, limit, unit);
    }

    /** Returns the rows of the first table below a heading, without its header. */
    private static List<String> rows(String heading) throws IOException {
        return Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals("## " + heading))
                .dropWhile(line -> !line.startsWith("|---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .toList();
    }
}
