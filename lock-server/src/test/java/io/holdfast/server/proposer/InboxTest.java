package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class InboxTest {
    private static final int MAX_COMMANDS = 16;
    private static final int MAX_BYTES = 4_096;
    private static final int MAX_QUEUED = 64;
    private static final ProposerConfig CONFIG = new ProposerConfig(
            Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO, MAX_COMMANDS, MAX_BYTES, MAX_QUEUED);

    private static final Command HELD = renewal("held");
    private static final Command NOT_HELD = renewal("not-held");
    private static final Command OTHER = new Command.RaiseFeatureLevel(1);
    private static final Command ON_KEYSPACE = new Command.OnKeyspace("redis", new Bytes("x"));
    private static final Command ACQUIRE = new Command.OnKeyspace("redis", new Bytes("acquire"));
    private static final List<Command> KINDS = List.of(HELD, NOT_HELD, OTHER, ON_KEYSPACE);

    private Inbox inbox = new Inbox(CONFIG);

    private static Command renewal(String name) {
        return new Command.RenewHold(new LeaseOwner.OneShot("owner"), new LockName(name), Optional.empty(), 0);
    }

    private static PendingOperation.Write write(Command command, int bytes) {
        return new PendingOperation.Write(command, bytes, Duration.ZERO, "client", new CompletableFuture<>());
    }

    private void offer(Command command, int bytes, int count) {
        Stream.generate(() -> write(command, bytes)).limit(count).forEach(inbox::offer);
    }

    private List<PendingOperation> entryApplied() {
        return inbox.entryApplied(List.of(), HELD::equals, ACQUIRE::equals);
    }

    private List<Command> nextEntry() {
        return inbox.takeBatch().stream()
                .map(it -> ((PendingOperation.Write) it).command())
                .toList();
    }

    @Test
    @Tag("slow")
    void whatever_arrives_an_operation_waits_at_most_five_entries_for_itself_and_for_each_one_ahead() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            inbox = new Inbox(CONFIG);
            int[] rates = random.ints(KINDS.size(), 0, 7).map(it -> 1 << it).toArray();
            int[] sizes = random.ints(KINDS.size(), 0, 14).map(it -> 1 << it).toArray();
            Map<PendingOperation, Long> lastEntry = new HashMap<>();
            for (int entry = 0; entry < 100; entry++) {
                for (int kind = 0; kind < KINDS.size(); kind++) {
                    for (int i = random.nextInt(rates[kind] + 1); i > 0; i--) {
                        PendingOperation.Write write = write(KINDS.get(kind), 1 + random.nextInt(sizes[kind]));
                        if (inbox.offer(write)) {
                            long ahead = lastEntry.keySet().stream()
                                    .filter(it -> isSameKind(it, write))
                                    .count();
                            lastEntry.put(write, entry + 5 * (ahead + 1));
                        }
                    }
                }
                entryApplied().forEach(lastEntry::remove);
                List<PendingOperation> batch = inbox.takeBatch();
                batch.forEach(lastEntry::remove);

                assertThat(batch).hasSizeLessThanOrEqualTo(MAX_COMMANDS);
                assertThat(batch.size() == 1
                                || batch.stream()
                                                .mapToInt(PendingOperation::bytes)
                                                .sum()
                                        <= MAX_BYTES)
                        .isTrue();
                assertThat(lastEntry.values().stream().min(Long::compare).orElse(Long.MAX_VALUE))
                        .as("seed %d: the earliest entry that an operation was promised", seed)
                        .isGreaterThan(entry + 1);
            }
        }
    }

    private static boolean isSameKind(PendingOperation one, PendingOperation.Write other) {
        return ((PendingOperation.Write) one).command().getClass()
                == other.command().getClass();
    }

    @Test
    void a_command_that_needs_a_whole_entry_gets_the_next_one_beside_renewals() {
        offer(OTHER, MAX_BYTES + 1, 1);
        offer(HELD, 10, 1);
        assertThat(nextEntry()).containsExactly(HELD);

        offer(HELD, 10, 1);

        assertThat(nextEntry()).containsExactly(OTHER);
        assertThat(nextEntry()).containsExactly(HELD);
    }

    @Test
    void entries_take_fewer_keyspace_commands_while_they_take_long() {
        Duration watchdog = Duration.ofSeconds(4);
        inbox = new Inbox(new ProposerConfig(
                Duration.ZERO, Duration.ZERO, Duration.ZERO, watchdog, 10_000, Integer.MAX_VALUE, 10_000));
        offer(ON_KEYSPACE, 1, 10_000);

        List<Integer> sizes = Stream.of(10, 10, 500, 5_000, 5_000, 10, 10)
                .map(millis -> {
                    int size = nextEntry().size();
                    inbox.applyTook(Duration.ofMillis(millis).toNanos());
                    return size;
                })
                .toList();

        assertThat(sizes).containsExactly(128, 256, 512, 256, 64, 64, 128);
    }

    @Test
    void a_connection_renews_many_locks_for_each_expensive_command_of_another_one() {
        Command renewal = new Command.OnKeyspace("redis", new Bytes("renew"));
        offer(ON_KEYSPACE, 1, 20);
        for (int i = 0; i < 40; i++) {
            inbox.offer(new PendingOperation.Write(renewal, 1, Duration.ZERO, "holder", new CompletableFuture<>()));
        }

        int renewals = 0;
        for (int entry = 0; entry < 6; entry++) {
            // The expensive command uses the budget of its entry, so the commands behind it are deferred.
            List<PendingOperation.Write> batch = inbox.takeBatch().stream()
                    .map(PendingOperation.Write.class::cast)
                    .toList();
            int before = (int)
                    batch.stream().takeWhile(it -> it.command().equals(renewal)).count();
            renewals += before;
            var unused =
                    inbox.entryApplied(batch.stream().skip(before + 1L).toList(), renewal::equals, ACQUIRE::equals);
        }

        assertThat(renewals).isGreaterThanOrEqualTo(30);
    }

    private void offerFrom(Object client, Command command) {
        assertThat(inbox.offer(
                        new PendingOperation.Write(command, 1, Duration.ZERO, client, new CompletableFuture<>())))
                .isTrue();
    }

    /** {@return the client whose command has used the whole budget of the next entry} */
    private Object runOneCommand(Predicate<Command> isFromHolder) {
        List<PendingOperation.Write> batch = inbox.takeBatch().stream()
                .map(PendingOperation.Write.class::cast)
                .toList();
        var unused = inbox.entryApplied(batch.subList(1, batch.size()), isFromHolder, ACQUIRE::equals);
        return batch.getFirst().client();
    }

    @Test
    void holders_beside_expensive_commands_get_equal_turns_whatever_their_number() {
        Command renewal = new Command.OnKeyspace("redis", new Bytes("renew"));
        for (int holders = 1; holders <= 120; holders++) {
            inbox = new Inbox(new ProposerConfig(
                    Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO, 1_000, MAX_BYTES, 1_000));
            IntStream.range(0, 5).forEach(client -> offerFrom("expensive-" + client, ON_KEYSPACE));
            IntStream.range(0, holders).forEach(client -> offerFrom(client, renewal));
            int[] turns = new int[holders];
            for (int entry = 0; entry < 100; entry++) {
                List<PendingOperation.Write> batch = inbox.takeBatch().stream()
                        .map(PendingOperation.Write.class::cast)
                        .toList();
                long cheap = batch.stream()
                        .takeWhile(it -> it.command().equals(renewal))
                        .count();
                int executed = (int) Math.min(cheap + 1, batch.size());
                var unused =
                        inbox.entryApplied(batch.subList(executed, batch.size()), renewal::equals, ACQUIRE::equals);
                for (PendingOperation.Write write : batch.subList(0, executed)) {
                    offerFrom(write.client(), write.command());
                    if (write.client() instanceof Integer holder) {
                        turns[holder]++;
                    }
                }
            }

            var summary = IntStream.of(turns).summaryStatistics();
            assertThat(summary.getMin()).as("%d holders", holders).isGreaterThanOrEqualTo(summary.getMax() - 1);
        }
    }

    @Test
    void a_client_that_sends_again_at_once_does_not_pass_those_that_wait_in_any_line() {
        Command renewal = new Command.OnKeyspace("redis", new Bytes("renew"));
        for (Command command : List.of(renewal, ACQUIRE, ON_KEYSPACE)) {
            inbox = new Inbox(CONFIG);
            IntStream.range(0, 40).forEach(client -> offerFrom(client, command));

            List<Object> served = new ArrayList<>();
            for (int entry = 0; entry < 80; entry++) {
                served.add(runOneCommand(renewal::equals));
                offerFrom(served.getLast(), command);
            }

            assertThat(served.stream().distinct().count()).as("%s", command).isEqualTo(40);
        }
    }

    @Test
    void the_waiting_commands_of_a_holder_are_not_examined_after_each_entry() {
        inbox = new Inbox(new ProposerConfig(
                Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO, 1_000, MAX_BYTES, 10_000));
        IntStream.range(0, 4_500).forEach(i -> offerFrom(i % 300, ON_KEYSPACE));
        List<Command> examined = new ArrayList<>();

        for (int entry = 0; entry < 20; entry++) {
            var unused = inbox.entryApplied(List.of(), examined::add, ACQUIRE::equals);
            assertThat(inbox.takeBatch()).isNotEmpty();
        }

        assertThat(examined.size()).isEqualTo(4_500);
    }

    @Test
    void an_acquire_does_not_wait_for_a_round_of_expensive_commands() {
        IntStream.range(0, 60).forEach(client -> offerFrom(client, ON_KEYSPACE));
        offerFrom("locker", ACQUIRE);

        assertThat(Stream.generate(() -> runOneCommand(HELD::equals)).limit(5)).contains("locker");
    }

    @Test
    void expensive_commands_of_all_kinds_share_the_entries_and_acquirers_keep_their_order() {
        Command renewal = new Command.OnKeyspace("redis", new Bytes("renew"));
        for (int i = 0; i < 20; i++) {
            offerFrom("other", ON_KEYSPACE);
            offerFrom(i, ACQUIRE);
            offerFrom("holder", renewal);
        }
        assertThat(runOneCommand(renewal::equals)).isEqualTo("other");

        List<Object> served =
                Stream.generate(() -> runOneCommand(renewal::equals)).limit(32).toList();

        assertThat(served).filteredOn("holder"::equals).hasSize(16);
        assertThat(served).filteredOn("other"::equals).hasSize(8);
        assertThat(served).filteredOn(Integer.class::isInstance).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
    }

    @Test
    void renewals_leave_a_quarter_of_an_entry_to_other_commands_and_use_what_remains() {
        offer(HELD, 10, MAX_QUEUED);
        offer(OTHER, 10, 5);

        assertThat(nextEntry()).filteredOn(OTHER::equals).hasSize(4);
        assertThat(nextEntry()).hasSize(MAX_COMMANDS).filteredOn(OTHER::equals).hasSize(1);
    }

    @Test
    void renewals_of_holds_that_do_not_exist_take_neither_the_place_nor_the_room_of_others() {
        offer(NOT_HELD, 10, MAX_QUEUED - 1);
        offer(HELD, 10, 1);
        offer(OTHER, 10, MAX_COMMANDS);

        List<PendingOperation> refused = entryApplied();

        assertThat(nextEntry()).startsWith(HELD).doesNotContain(NOT_HELD);
        assertThat(inbox.offer(write(HELD, 10))).isTrue();
        List<PendingOperation> all = new ArrayList<>(refused);
        all.addAll(inbox.takeAll());
        assertThat(all).as("each one is refused or still waits").hasSize(MAX_QUEUED + 1);
    }
}
