package io.holdfast.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class RequestProbeTest implements RequestProbe.Path {
    private final List<CompletableFuture<Optional<RequestProbe.Failure>>> sent = new ArrayList<>();
    private long now = 7_000_000_000L;
    private boolean clientsSucceed;
    private boolean isLeaderServing;
    private boolean knowsLeader = true;
    private Optional<Optional<RequestProbe.Failure>> answer = Optional.of(Optional.empty());
    private final RequestProbe probe = new RequestProbe(this, Duration.ofSeconds(5), () -> now);

    @Override
    public boolean takeSuccess() {
        return clientsSucceed;
    }

    @Override
    public CompletionStage<Optional<RequestProbe.Failure>> send(Duration timeout) {
        sent.add(new CompletableFuture<>());
        answer.ifPresent(sent.getLast()::complete);
        return sent.getLast();
    }

    @Override
    public CompletionStage<Boolean> isLeaderServing(Duration timeout) {
        return CompletableFuture.completedFuture(isLeaderServing);
    }

    @Test
    void a_node_is_ready_only_after_its_first_request_and_then_sends_one_a_second() {
        assertThat(kind()).hasValue(Trouble.Kind.CATCHING_UP);

        pass(10);

        assertThat(kind()).isEmpty();
        assertThat(sent).hasSize(10);
    }

    @Test
    void it_sends_nothing_while_the_requests_of_clients_succeed() {
        clientsSucceed = true;

        pass(10);

        assertThat(kind()).isEmpty();
        assertThat(sent).isEmpty();
    }

    @Test
    void failures_make_a_node_unready_after_some_seconds_and_one_success_ends_that() {
        pass(1);
        answer = Optional.of(Optional.of(new RequestProbe.Failure("connection refused", true)));

        pass(3);
        assertThat(kind()).isEmpty();
        pass(3);
        assertThat(probe.trouble())
                .hasValue(new Trouble(Trouble.Kind.REQUESTS_FAIL, "requests have failed for 6 s: connection refused"));

        answer = Optional.of(Optional.empty());
        pass(1);
        assertThat(kind()).isEmpty();
    }

    @Test
    void a_request_that_waits_is_a_failure_only_if_the_leader_does_not_say_that_it_serves() {
        pass(1);
        answer = Optional.empty();
        isLeaderServing = true;
        for (int second = 0; second < 30; second++) {
            pass(1);
            assertThat(kind()).isEmpty();
        }

        isLeaderServing = false;
        pass(6);
        assertThat(probe.isFailing()).isTrue();
    }

    @Test
    void refused_requests_are_sent_once_a_second_and_the_health_of_the_leader_does_not_excuse_them() {
        isLeaderServing = true;
        answer = Optional.of(Optional.of(new RequestProbe.Failure("access denied", true)));
        pass(3);
        assertThat(sent).hasSize(3);

        answer = Optional.empty();
        pass(4);

        assertThat(probe.isFailing()).isTrue();
    }

    @Test
    void a_request_that_never_ends_is_replaced() {
        answer = Optional.empty();
        pass(1);
        answer = Optional.of(Optional.empty());

        pass(5);

        assertThat(kind()).isEmpty();
    }

    @Test
    void the_time_without_a_leader_is_no_failure_of_the_path() {
        pass(1);
        knowsLeader = false;
        pass(60);
        knowsLeader = true;
        answer = Optional.empty();

        pass(1);

        assertThat(kind()).hasValue(Trouble.Kind.CATCHING_UP);
    }

    private void pass(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            now += 250_000_000;
            probe.poll(knowsLeader, knowsLeader);
        }
    }

    private Optional<Trouble.Kind> kind() {
        return probe.trouble().map(Trouble::kind);
    }
}
