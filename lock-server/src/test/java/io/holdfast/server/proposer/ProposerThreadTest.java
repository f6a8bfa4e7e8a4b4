package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.SessionId;
import io.holdfast.statemachine.codec.Entry;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when entries are appended, with the proposer's real thread and clock. */
class ProposerThreadTest {
    private static final Command SMALL = new Command.CloseSession(new SessionId(1, 2));

    private record Appended(Entry entry, Thread by) {}

    private final BlockingQueue<Appended> log = new LinkedBlockingQueue<>();
    private final Bench replica = new Bench();
    private volatile Runnable duringAppend = () -> {};

    @SuppressWarnings("NullAway.Init") // each test starts it
    private Proposer proposer;

    /** Commits one small entry, and waits until the thread sleeps. */
    private void start(Duration watchdog) throws InterruptedException {
        Duration second = Duration.ofSeconds(1);
        proposer = new Proposer(
                new ProposerConfig(second, second, second, watchdog, 100, 1 << 20, 100),
                new EntryLog() {
                    @Override
                    public CompletableFuture<Fate> append(Entry entry) {
                        duringAppend.run();
                        log.add(new Appended(entry, Thread.currentThread()));
                        return new CompletableFuture<>();
                    }

                    @Override
                    public CompletableFuture<Boolean> confirmLeadership() {
                        return CompletableFuture.completedFuture(true);
                    }
                },
                replica,
                System::nanoTime,
                () -> 0,
                1,
                Runnable::run,
                (delay, action) -> () -> {});
        proposer.onLeaderReady(1, replica.table);
        proposer.start();
        var unused = proposer.submit(SMALL);
        Appended first = log.take();
        Entry entry = first.entry();
        proposer.onApplied(
                entry,
                replica.table.apply(new Position(1, entry.leaseTimeNanos(), 0), entry.commands()),
                replica.table);
        await().until(() -> first.by().getState() == Thread.State.TIMED_WAITING);
    }

    @AfterEach
    void stop() {
        proposer.close();
    }

    @Test
    void no_entry_of_a_later_term_overtakes_an_entry_whose_append_is_slow() throws InterruptedException {
        start(Duration.ofHours(1));
        Command later = new Command.CloseSession(new SessionId(3, 4));
        duringAppend = () -> {
            duringAppend = () -> {};
            proposer.onNotLeader();
            proposer.onLeaderReady(2, replica.table);
            var unused = proposer.submit(later);
        };

        var unused = proposer.submit(SMALL);

        assertThat(log.take().entry().commands()).containsExactly(SMALL);
        assertThat(log.take().entry().commands()).containsExactly(later);
    }

    @Test
    void an_entry_becomes_overdue_without_another_request() throws InterruptedException {
        start(Duration.ofMillis(1));

        assertThat(proposer.submit(SMALL))
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withMessageContaining("no majority answered in time");
    }
}
