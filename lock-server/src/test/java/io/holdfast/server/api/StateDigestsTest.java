package io.holdfast.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class StateDigestsTest {
    private final LockTable table = new LockTable(Limits.DEFAULT);
    private final List<Duration> pauses = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    private long nowNanos;
    private long stepNanos;
    private int reads;
    private boolean isBusy;

    /** Its clock advances by one step each time that it is read. */
    private final StateDigests digests = new StateDigests(
            this::read,
            (delay, action) -> {
                pauses.add(delay);
                timers.add(action);
                return () -> {};
            },
            this::tick);

    private long tick() {
        nowNanos += stepNanos;
        return nowNanos;
    }

    private CompletionStage<Answer<StateDigests.Summary>> read(Function<LockTable, StateDigests.Summary> query) {
        reads++;
        return isBusy
                ? CompletableFuture.failedFuture(new IllegalStateException("busy"))
                : CompletableFuture.completedFuture(new Answer<>(query.apply(table), table.appliedIndex(), 0));
    }

    private CompletableFuture<String> request() {
        return digests.request().thenApply(it -> it.value().digest()).toCompletableFuture();
    }

    private void apply(Command command) {
        table.apply(new Position(table.appliedIndex() + 1, 0), List.of(command));
    }

    private void acquire(String value) {
        long number = table.appliedIndex();
        apply(new Command.Acquire(
                new LeaseOwner.OneShot("owner"),
                new LockName("lock" + number),
                new RequestIdentity.Identified(1, number, 0),
                1_000_000_000,
                0,
                "",
                new HoldTerms(HoldMode.EXCLUSIVE, value, 0),
                false,
                ""));
    }

    @Test
    void a_store_with_few_leases_and_many_bytes_has_no_digest() {
        apply(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        String value = "v".repeat(4_000);
        while (table.bytes() <= StateDigests.MAX_BYTES) {
            acquire(value);
        }

        assertThat(table.leaseCount()).isLessThan(StateDigests.MAX_LEASES);
        assertThat(request()).isCompletedWithValue("");
    }

    @Test
    void an_unchanged_store_keeps_its_digest() {
        acquire("");
        String first = request().join();

        assertThat(request().join()).isSameAs(first);
        acquire("");
        assertThat(request().join()).isEqualTo(table.digest()).isNotEqualTo(first);
    }

    @Test
    void requests_during_the_pause_share_one_digest_of_the_state_at_its_end() {
        stepNanos = 100_000_000;
        assertThat(request()).isCompleted();
        stepNanos = 0;

        List<CompletableFuture<String>> waiting = List.of(request(), request(), request());
        acquire("");

        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        assertThat(pauses).containsExactly(Duration.ofMillis(300));
        timers.getFirst().run();
        assertThat(waiting).extracting(CompletableFuture::join).containsOnly(table.digest());
        assertThat(reads).isEqualTo(2);
    }

    @Test
    void a_node_that_was_frozen_during_a_digest_pauses_for_one_second() {
        stepNanos = 60_000_000_000L;
        assertThat(request()).isCompleted();
        stepNanos = 0;

        assertThat(request()).isNotDone();
        assertThat(pauses).containsExactly(Duration.ofSeconds(1));
    }

    @Test
    void a_failed_read_does_not_stop_later_requests() {
        isBusy = true;
        assertThat(request()).isCompletedExceptionally();

        isBusy = false;
        assertThat(request()).isCompletedWithValue(table.digest());
    }
}
