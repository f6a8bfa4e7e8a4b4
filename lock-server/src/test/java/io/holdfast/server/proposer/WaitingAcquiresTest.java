package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WaitingAcquiresTest {
    @Test
    void above_the_limit_of_bytes_the_oldest_requests_are_answered_early() {
        WaitingAcquires waiting =
                new WaitingAcquires((delay, action) -> () -> {}, new AnswerTurns(Runnable::run, () -> 0), 1 << 20);
        Answer<Outcome> queued = new Answer<>(new Outcome.Queued(Optional.empty()), 1, 0);
        List<CompletableFuture<Answer<Outcome>>> answers = new ArrayList<>();
        List<Runnable> deliveries = new ArrayList<>();

        for (int i = 0; i < 4; i++) {
            Command acquire = new Command.Acquire(
                    new LeaseOwner.OneShot("owner-" + i),
                    new LockName("a"),
                    new RequestIdentity.Identified(0, i + 1, 0),
                    1_000_000_000,
                    1,
                    "",
                    HoldTerms.PLAIN,
                    false,
                    "");
            answers.add(new CompletableFuture<>());
            waiting.add(
                    new PendingOperation.Write(acquire, 200_000, Duration.ofHours(1), "client", answers.getLast()),
                    queued,
                    deliveries);
        }
        deliveries.forEach(Runnable::run);

        assertThat(answers).extracting(CompletableFuture::isDone).containsExactly(true, true, false, false);
        assertThat(answers.getFirst()).isCompletedWithValue(queued);
    }
}
