package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OpenCallsTest {
    private final OpenCalls calls = new OpenCalls();

    @AfterEach
    void stopTimer() {
        calls.failAll(Status.CANCELLED);
    }

    @Test
    void a_short_call_after_a_long_one_fails_at_its_own_deadline() {
        var longCall = add(1, Duration.ofHours(1));

        assertTimesOut(add(2, Duration.ofMillis(10)));
        assertThat(longCall).isNotDone();
    }

    @Test
    void calls_with_later_deadlines_fail_too_and_not_early() {
        long start = System.nanoTime();
        List<CompletableFuture<ByteString>> all = LongStream.rangeClosed(1, 5)
                .mapToObj(number -> add(number, Duration.ofMillis(30 * number)))
                .toList();

        all.forEach(OpenCallsTest::assertTimesOut);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(150));
    }

    @Test
    void a_call_fails_although_the_call_with_the_earliest_deadline_was_answered() {
        var answered = add(1, Duration.ofMillis(50));
        var open = add(2, Duration.ofMillis(100));
        assertThat(calls.remove(1)).isSameAs(answered);

        assertTimesOut(open);
    }

    private CompletableFuture<ByteString> add(long number, Duration limit) {
        return calls.add(number, limit.toNanos());
    }

    private static void assertTimesOut(CompletableFuture<ByteString> response) {
        assertThat(response)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withMessageContaining("DEADLINE_EXCEEDED");
    }
}
