package io.holdfast.server.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.ProtocolPort;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.server.RedisPort;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.server.access.Caller;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.routing.Destination;
import io.holdfast.server.routing.Retries;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** One connection sends commands to a real lock table. The test decides what happens to each call. */
class OrderedCommandsTest {
    private static final Duration LEADER_WAIT = Duration.ofSeconds(2);
    private static final RequestProperties CLIENT = RequestProperties.of(Caller.ANYBODY, () -> Caller.NODE);

    private final RuntimeException unknown = ApiException.because(ErrorReason.OUTCOME_UNKNOWN, "test");
    private final RuntimeException noLeader = ApiException.because(ErrorReason.NO_LEADER, "test");

    @Test
    void commands_do_not_wait_for_earlier_answers_until_many_calls_are_under_way() {
        FakePath path = new FakePath();
        path.increment(OrderedCommands.MAX_CALLS + 2);
        CompletableFuture<RedisReply> last = path.increment();
        assertThat(path.calls).hasSize(OrderedCommands.MAX_CALLS);

        path.next().answer();

        assertThat(path.calls.getLast().commands).hasSize(3);
        path.answerAll();
        assertThat(last).isCompletedWithValue(new RedisReply.Int(OrderedCommands.MAX_CALLS + 3));
    }

    @Test
    void a_large_backlog_waits_until_all_calls_have_ended() {
        FakePath path = new FakePath();
        path.increment(OrderedCommands.MAX_CALLS + 100);

        for (int i = 0; i < OrderedCommands.MAX_CALLS; i++) {
            assertThat(path.next().answer().commands).hasSize(1);
        }
        path.increment(1);

        assertThat(path.calls)
                .singleElement()
                .satisfies(it -> assertThat(it.commands).hasSize(100));
    }

    @Test
    void a_command_that_has_passed_another_is_repeated_after_it() {
        FakePath path = new FakePath();
        List<CompletableFuture<RedisReply>> replies = List.of(path.increment(), path.increment(), path.increment());

        path.calls.removeLast().answer();
        path.answerAll();
        path.pass(Retries.PAUSE);
        path.answerAll();

        assertThat(numbers(replies)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void near_the_leader_later_commands_wait_and_are_sent_together() {
        FakePath path = new FakePath();
        path.isDistant = false;
        List<CompletableFuture<RedisReply>> replies = List.of(path.increment(), path.increment(), path.increment());

        assertThat(path.next().answer().commands).hasSize(1);
        assertThat(path.next().answer().commands).hasSize(2);
        assertThat(numbers(replies)).containsExactly(1L, 2L, 3L);
        assertThat(path.calls).isEmpty();
    }

    @Test
    void commands_that_arrive_together_share_a_call_but_a_renewal_leaves_at_once() {
        FakePath path = new FakePath();
        path.isReading = true;
        path.renew();
        assertThat(path.next().answer().commands).hasSize(1);

        path.increment(3);
        assertThat(path.calls).isEmpty();
        path.afterRead.forEach(Runnable::run);

        assertThat(path.next().commands).hasSize(3);
    }

    @Test
    void a_follower_offers_no_command_to_its_own_store() {
        FakePath path = new FakePath();

        path.increment(1);

        assertThat(path.destinations).containsExactly(Destination.FORWARD);
    }

    @Test
    void a_command_is_not_forwarded_while_the_store_of_this_node_has_an_earlier_one() {
        FakePath path = new FakePath();
        path.isLeader = true;
        path.increment(1);
        path.isLeader = false;

        path.increment(1);

        assertThat(path.destinations).containsExactly(Destination.HERE);
        path.next().answer();
        assertThat(path.destinations).containsExactly(Destination.HERE, Destination.FORWARD);
    }

    /** The two kinds wait in different queues of the leader, where they could pass each other. */
    @Test
    void renewals_and_other_commands_are_never_under_way_together() {
        for (boolean isLeader : new boolean[] {true, false}) {
            FakePath path = new FakePath();
            path.isLeader = isLeader;
            path.renew();
            path.increment(1);
            path.renew();

            assertThat(path.calls).hasSize(1);
            path.next().answer();
            assertThat(path.calls.stream().flatMap(it -> it.commands.stream()))
                    .as("the renewal behind another command")
                    .hasSize(2);
            path.answerAll();
            path.renew();

            assertThat(path.wereRenewals)
                    .isEqualTo(isLeader ? List.of(true, false, false, true) : List.of(true, false, true));
        }
    }

    @Test
    void a_leader_gets_each_command_at_once() {
        FakePath path = new FakePath();
        path.isLeader = true;
        List<CompletableFuture<RedisReply>> replies = List.of(path.increment(), path.increment());

        assertThat(path.calls).hasSize(2);
        path.next().answer();
        path.next().answer();

        assertThat(numbers(replies)).containsExactly(1L, 2L);
    }

    @Test
    void a_command_whose_reply_was_lost_has_one_effect_and_gets_the_reply_of_this_node() {
        FakePath path = new FakePath();
        CompletableFuture<RedisReply> first = path.increment();
        CompletableFuture<RedisReply> second = path.increment();

        path.next().apply().fail(unknown);
        path.next().fail(unknown);
        path.pass(Retries.PAUSE);
        path.next().answer();

        assertThat(second).isCompletedWithValue(new RedisReply.Int(2));
        assertThat(first).as("this node has not applied it yet").isNotDone();
        path.catchUp();
        assertThat(first).isCompletedWithValue(new RedisReply.Int(1));
    }

    /** A node that applies nothing sends no events, so it must not confirm the sessions of its clients. */
    @Test
    void a_command_of_the_port_is_answered_when_this_node_has_applied_it() {
        FakePath path = new FakePath();
        CompletableFuture<Bytes> reply = path.submit(RequestProperties.OF_NODE, false);

        path.next().answer();

        assertThat(reply).isNotDone();
        path.catchUp();
        assertThat(reply).isCompleted();
    }

    /** A thread that adds a listener while the future completes can run all its listeners, out of log order. */
    @Test
    void the_answer_of_the_leader_adds_no_listener_to_a_reply_in_log_order() {
        FakePath path = new FakePath();
        CompletableFuture<Bytes> reply = path.submit(CLIENT, true);
        int listeners = reply.getNumberOfDependents();

        path.next().answer();

        assertThat(reply.getNumberOfDependents()).isEqualTo(listeners);
        assertThat(path.timers).hasSize(1);
        reply.complete(new Bytes(""));
        assertThat(path.timers).isEmpty();
    }

    @Test
    void the_outcome_stays_unknown_if_this_node_skips_the_entry_or_no_leader_answers() {
        for (boolean hasLeader : new boolean[] {true, false}) {
            FakePath path = new FakePath();
            CompletableFuture<RedisReply> reply = path.increment();
            path.next().apply().fail(unknown);
            path.pass(Retries.PERSISTENCE);

            if (hasLeader) {
                path.next().answer();
                path.pass(Retries.PERSISTENCE);
            } else {
                path.next().fail(noLeader);
                assertThat(reply).as("an election can take longer").isNotDone();
                path.pass(LEADER_WAIT);
                path.next().fail(noLeader);
            }

            assertThat(reply).isCompletedExceptionally();
            assertThat(path.increment()).isCompletedExceptionally();
            assertThat(path.calls).isEmpty();
        }
    }

    @Test
    void commands_are_repeated_for_as_long_as_this_node_applies_some_of_them() {
        FakePath path = new FakePath();
        path.isDistant = false;
        path.increment(1);
        List<CompletableFuture<RedisReply>> replies = List.of(path.increment(), path.increment());
        path.next().answer();
        path.catchUp();

        path.next().apply().fail(unknown);
        path.pass(Retries.PERSISTENCE);
        path.notAppliedHere.removeFirst().run();
        path.next().fail(unknown);
        path.pass(Retries.PAUSE);
        path.catchUp();
        path.answerAll();

        assertThat(numbers(replies)).containsExactly(2L, 3L);
    }

    @Test
    void a_command_is_not_repeated_after_the_permissions_of_its_client_have_changed() {
        FakePath path = new FakePath();
        CompletableFuture<RedisReply> reply = path.increment();
        path.next().fail(unknown);
        path.pass(Retries.PAUSE);

        path.next().fail(ApiException.because(ErrorReason.ACCESS_DENIED, "test"));

        assertThat(reply).isCompletedExceptionally();
    }

    @Test
    void a_command_without_effect_gets_an_error_that_clients_retry() {
        FakePath path = new FakePath();
        CompletableFuture<RedisReply> first = path.increment();

        path.next().fail(noLeader);
        assertThat(first).as("it waits for a leader").isNotDone();
        path.pass(LEADER_WAIT);
        path.next().fail(noLeader);

        assertThat(first.getNow(RedisReply.OK).toString()).contains("LOADING");
        CompletableFuture<RedisReply> second = path.increment();
        path.next().answer();
        assertThat(second).isCompletedWithValue(new RedisReply.Int(1));
    }

    @Test
    void a_new_command_waits_for_the_pause_of_one_that_is_repeated() {
        FakePath path = new FakePath();
        path.increment(1);
        path.next().fail(noLeader);

        path.increment(1);

        assertThat(path.calls).isEmpty();
        path.pass(Retries.PAUSE);
        assertThat(path.next().commands).hasSize(2);
    }

    @Test
    void a_command_with_an_unknown_outcome_outlasts_the_wait_for_a_leader() {
        FakePath path = new FakePath();
        CompletableFuture<RedisReply> reply = path.increment();
        path.next().fail(unknown);
        path.pass(Retries.PAUSE);
        path.next().fail(noLeader);
        path.pass(LEADER_WAIT);

        path.next().fail(noLeader);

        assertThat(reply).isNotDone();
    }

    @Test
    void a_command_that_a_paused_leader_refuses_late_is_still_sent_to_the_next_leader() {
        FakePath path = new FakePath();
        CompletableFuture<RedisReply> reply = path.increment();
        path.pass(LEADER_WAIT.multipliedBy(2));

        path.next().fail(noLeader);

        assertThat(reply).isNotDone();
        path.pass(Retries.PAUSE);
        path.next().answer();
        assertThat(reply).isCompletedWithValue(new RedisReply.Int(1));
    }

    @Test
    void a_command_is_not_executed_after_a_later_one() {
        FakePath path = new FakePath();
        path.isLeader = true;
        CompletableFuture<RedisReply> first = path.increment();
        CompletableFuture<RedisReply> second = path.increment();
        Call lost = path.next();
        Call later = path.next();

        later.result.complete(path.apply(List.of(
                new Command.OnKeyspace("redis", later.commands.getFirst().command()))));
        lost.fail(noLeader);
        path.pass(Retries.PAUSE);

        assertThat(second).isCompletedWithValue(new RedisReply.Int(1));
        assertThat(first.getNow(RedisReply.OK).toString()).contains("LOADING");
        assertThat(path.calls).isEmpty();
    }

    @Test
    void a_leader_executes_nothing_after_a_command_whose_outcome_stays_unknown() {
        FakePath path = new FakePath();
        path.isLeader = true;
        CompletableFuture<RedisReply> first = path.increment();

        path.next().fail(unknown);
        path.pass(Retries.PERSISTENCE);
        path.next().fail(unknown);

        assertThat(List.of(first, path.increment())).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(path.calls).isEmpty();
    }

    @Test
    void a_leader_does_not_get_a_command_while_an_earlier_one_waits_to_be_repeated() {
        FakePath path = new FakePath();
        path.isLeader = true;
        CompletableFuture<RedisReply> first = path.increment();
        CompletableFuture<RedisReply> second = path.increment();
        path.next().fail(noLeader);

        CompletableFuture<RedisReply> third = path.increment();

        assertThat(path.calls).hasSize(1);
        path.next().fail(noLeader);
        path.pass(Retries.PAUSE);
        path.answerAll();
        assertThat(numbers(List.of(first, second, third))).containsExactly(1L, 2L, 3L);
    }

    /** With a later time, the store could execute it again after it has forgotten the id. */
    @Test
    void a_repeated_command_keeps_its_issue_time() {
        FakePath path = new FakePath();
        var unused = path.increment();
        Call first = path.next().fail(unknown);

        path.nanos += 1_000_000;
        path.apply(List.of());
        path.pass(Retries.PAUSE);

        assertThat(path.next().commands).isEqualTo(first.commands);
    }

    @Test
    void commands_with_different_permissions_are_not_sent_together() {
        FakePath path = new FakePath();
        path.isDistant = false;
        var unused = List.of(
                path.increment(),
                path.increment(),
                path.submit(RequestProperties.of(Caller.OPERATOR, () -> Caller.OPERATOR), false));
        path.next().answer();

        assertThat(path.next().answer().commands).hasSize(1);
        assertThat(path.next().answer().commands).hasSize(1);
    }

    /** Calls are lost before or after their entry, arrive late, and overtake each other; leadership comes and goes. */
    @Test
    void whatever_happens_to_the_calls_the_answered_commands_ran_once_and_in_their_order() {
        long answered = 0;
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            FakePath path = new FakePath();
            List<CompletableFuture<RedisReply>> replies = new ArrayList<>();
            List<Call> late = new ArrayList<>();
            for (int step = 0; step < 100 || !path.calls.isEmpty() || !path.timers.isEmpty(); step++) {
                int kind = random.nextInt(step < 100 ? 10 : 3);
                if (kind == 0) {
                    path.catchUp();
                    path.pass(Retries.PAUSE);
                } else if (kind >= 8) {
                    replies.add(path.increment());
                } else if (kind == 7) {
                    path.isLeader = random.nextBoolean();
                    path.isDistant = random.nextInt(4) > 0;
                } else if (kind == 6 && !late.isEmpty()) {
                    late.remove(random.nextInt(late.size())).apply();
                } else if (!path.calls.isEmpty()) {
                    Call call = path.calls.remove(random.nextInt(path.calls.size()));
                    switch (kind) {
                        case 3 -> call.apply().fail(unknown);
                        case 4 -> call.fail(noLeader);
                        case 5 -> late.add(call.fail(unknown));
                        default -> call.answer();
                    }
                }
            }
            assertThat(replies).as("seed %d", seed).allMatch(it -> it.isDone() && !it.isCompletedExceptionally());
            List<Long> numbers = numbers(replies);
            assertThat(numbers)
                    .as("seed %d", seed)
                    .isEqualTo(IntStream.rangeClosed(1, numbers.size())
                            .mapToObj(i -> (long) i)
                            .toList());
            answered += numbers.size();
        }
        assertThat(answered).isGreaterThan(3_000);
    }

    /** {@return the results of the commands that were not refused} */
    private static List<Long> numbers(List<CompletableFuture<RedisReply>> replies) {
        return replies.stream()
                .map(it -> it.getNow(RedisReply.OK))
                .filter(it -> !(it instanceof RedisReply.ErrorReply))
                .map(it -> ((RedisReply.Int) it).value())
                .toList();
    }

    private static final class Call {
        final FakePath path;
        final List<Command.OnKeyspace> commands;
        final CompletableFuture<List<Outcome>> result = new CompletableFuture<>();
        List<Outcome> outcomes = List.of();

        Call(FakePath path, List<Command.OnKeyspace> commands) {
            this.path = path;
            this.commands = TypedCommands.decodeCommands("redis", TypedCommands.encodeCommands(commands, ""));
            path.calls.add(this);
        }

        Call apply() {
            List<Outcome> applied = path.apply(List.copyOf(commands));
            outcomes = TypedCommands.decodeOutcomes(TypedCommands.encodeOutcomes(applied));
            for (int i = 0; i < applied.size(); i++) {
                Command.OnKeyspace command = commands.get(i);
                if (applied.get(i) instanceof Outcome.KeyspaceReply it) {
                    path.notAppliedHere.add(() -> path.keep(command, it.reply()));
                }
            }
            return this;
        }

        Call answer() {
            result.complete(apply().outcomes);
            return this;
        }

        Call fail(RuntimeException failure) {
            result.completeExceptionally(failure);
            return this;
        }
    }

    private record Timer(long atNanos, Runnable action) {}

    private static final class FakePath implements CommandPath {
        final LockTable table = new LockTable(Limits.DEFAULT, List.of(ReplicatedKeyspace.TYPE));
        final LocalReplies localReplies = new LocalReplies();
        final Retries retries = new Retries(LEADER_WAIT, this::nanoTime, this::after);
        final List<Runnable> afterRead = new ArrayList<>();
        final OrderedCommands commands = new OrderedCommands(this, NodeMemory.unlimited(), this::runAfterRead);
        final List<Destination> destinations = new ArrayList<>();
        final List<Call> calls = new ArrayList<>();
        final List<Runnable> notAppliedHere = new ArrayList<>();
        final List<Boolean> wereRenewals = new ArrayList<>();
        final List<Timer> timers = new ArrayList<>();
        boolean isLeader;
        boolean isReading;
        boolean isDistant = true;
        long nanos;

        FakePath() {
            apply(List.of(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST)));
        }

        List<Outcome> apply(List<Command> entry) {
            return table.apply(new Position(table.appliedIndex() + 1, nanos), entry)
                    .outcomes();
        }

        CompletableFuture<RedisReply> increment() {
            return submit(CLIENT, false).thenApply(ReplicatedKeyspace::decodeReply);
        }

        void increment(int times) {
            for (int i = 0; i < times; i++) {
                var unused = increment();
            }
        }

        CompletableFuture<Bytes> submit(RequestProperties properties, boolean isInLogOrder) {
            CompletableFuture<Bytes> reply = new CompletableFuture<>();
            commands.submit(ReplicatedKeyspace.encode(List.of("INCR", "a")), "", properties, isInLogOrder, reply);
            return reply;
        }

        void renew() {
            Bytes command = ReplicatedKeyspace.encode(List.of("PEXPIRE", "a", "100000"));
            commands.submit(command, "", CLIENT.with(Classification.NODE_RENEWAL), false, new CompletableFuture<>());
        }

        void runAfterRead(Runnable task) {
            if (isReading) {
                afterRead.add(task);
            } else {
                task.run();
            }
        }

        Call next() {
            return calls.removeFirst();
        }

        void keep(Command.OnKeyspace command, Bytes reply) {
            LocalReplies.Expected waiting = localReplies.of(command);
            if (waiting != null) {
                waiting.keep(reply);
            }
        }

        void answerAll() {
            while (!calls.isEmpty()) {
                next().answer();
            }
        }

        void catchUp() {
            while (!notAppliedHere.isEmpty()) {
                notAppliedHere.removeFirst().run();
            }
        }

        void pass(Duration time) {
            nanos += time.toNanos();
            List<Timer> due = timers.stream().filter(it -> it.atNanos <= nanos).toList();
            timers.removeAll(due);
            due.forEach(it -> it.action.run());
        }

        @Override
        public ProtocolPort protocolPort() {
            return new RedisPort();
        }

        @Override
        public long issueTimeNanos() {
            return table.clockNanos();
        }

        @Override
        public Destination destination() {
            return isLeader ? Destination.HERE : Destination.FORWARD;
        }

        @Override
        public Retries retries() {
            return retries;
        }

        @Override
        public CompletionStage<List<Outcome>> attempt(
                Destination to, List<Command.OnKeyspace> batch, RequestProperties properties) {
            destinations.add(to);
            wereRenewals.add(properties.classification().isRenewal());
            return new Call(this, batch).result;
        }

        @Override
        public boolean overlapsCalls() {
            return isDistant;
        }

        @Override
        public LocalReplies localReplies() {
            return localReplies;
        }

        @Override
        public Runnable after(Duration delay, Runnable action) {
            Timer timer = new Timer(nanos + delay.toNanos(), action);
            timers.add(timer);
            return () -> timers.remove(timer);
        }

        @Override
        public long nanoTime() {
            return nanos;
        }
    }
}
