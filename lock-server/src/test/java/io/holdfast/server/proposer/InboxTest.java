package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.keyspace.EntryBudget;
import io.holdfast.core.model.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InboxTest {
    private static final int MAX_COMMANDS = 16;
    private static final int MAX_BYTES = 4_096;
    private static final int MAX_QUEUED = 10_000;
    private static final Command OTHER = new Command.RaiseFeatureLevel(1);
    private static final Command CHEAP = new Command.OnKeyspace("redis", new Bytes("a cheap script"));

    /** Uses the whole budget of its entry. */
    private static final Command EXPENSIVE = new Command.OnKeyspace("redis", new Bytes("expensive"));

    private Inbox inbox = inbox(MAX_COMMANDS, MAX_BYTES);

    private static Inbox inbox(int maxCommands, int maxBytes) {
        return new Inbox(new ProposerConfig(
                Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ofSeconds(4), maxCommands, maxBytes, MAX_QUEUED));
    }

    private static PendingOperation.Write write(String client, boolean isRenewal, Command command, int bytes) {
        return new PendingOperation.Write(
                command, bytes, Duration.ZERO, Bench.from(client, isRenewal), new CompletableFuture<>());
    }

    private void offer(String client, boolean isRenewal, Command command, int count) {
        for (int i = 0; i < count; i++) {
            assertThat(inbox.offer(write(client, isRenewal, command, 10))).isTrue();
        }
    }

    /** {@return the operations of the next entry that have run} */
    private List<PendingOperation.Write> runEntry(Duration applyTime) {
        Batch batch = inbox.takeBatch(Integer.MAX_VALUE);
        List<PendingOperation.Write> executed = new ArrayList<>();
        boolean hasBudget = true;
        for (int i = 0; i < batch.size(); i++) {
            PendingOperation.Write write = (PendingOperation.Write) batch.operation(i);
            if (hasBudget || write.command().equals(OTHER)) {
                boolean isExpensive = write.command().equals(EXPENSIVE);
                batch.setWork(i, isExpensive ? EntryBudget.MAX_WORK : 100);
                hasBudget &= !isExpensive;
                executed.add(write);
            }
        }
        inbox.finish(batch, applyTime.toNanos(), 0);
        return executed;
    }

    private List<String> clientsOfNextEntry() {
        return runEntry(Duration.ZERO).stream()
                .map(it -> it.classification().client())
                .toList();
    }

    /** Invariant I11. */
    @Test
    void whatever_arrives_a_renewal_is_in_the_next_entry_unless_renewals_fill_their_part() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            inbox = inbox(MAX_COMMANDS, MAX_BYTES);
            int renewalRate = 1 + random.nextInt(20);
            Set<PendingOperation> waiting = Collections.newSetFromMap(new IdentityHashMap<>());
            for (int entry = 0; entry < 50; entry++) {
                for (int i = random.nextInt(40); i > 0; i--) {
                    Command command = List.of(OTHER, CHEAP, EXPENSIVE).get(random.nextInt(3));
                    inbox.offer(write("c" + random.nextInt(30), false, command, 1 << random.nextInt(14)));
                }
                for (int i = random.nextInt(renewalRate); i > 0; i--) {
                    PendingOperation renewal = write("c" + random.nextInt(30), true, CHEAP, 100);
                    inbox.offer(renewal);
                    waiting.add(renewal);
                }
                int places = Math.min(waiting.size(), MAX_COMMANDS / 2);

                List<PendingOperation.Write> executed = runEntry(Duration.ZERO);

                assertThat(executed).hasSizeBetween(places, MAX_COMMANDS);
                assertThat(executed.subList(0, places)).as("seed %d", seed).allMatch(waiting::contains);
                executed.forEach(waiting::remove);
            }
        }
    }

    @Test
    void renewals_leave_half_of_an_entry_to_other_commands_and_use_what_remains() {
        offer("holder", true, OTHER, 100);
        offer("other", false, OTHER, MAX_COMMANDS / 2 + 1);

        assertThat(clientsOfNextEntry()).filteredOn("other"::equals).hasSize(MAX_COMMANDS / 2);
        assertThat(clientsOfNextEntry()).hasSize(MAX_COMMANDS).containsOnlyOnce("other");
        assertThat(inbox.entriesFullOfRenewals()).isEqualTo(2);
        assertThat(inbox.executedRenewals()).isEqualTo(2 * MAX_COMMANDS - 9);
    }

    @Test
    void a_flood_of_renewals_does_not_delay_the_renewal_of_another_client() {
        offer("flood", true, OTHER, MAX_QUEUED);
        assertThat(inbox.offer(write("flood", true, OTHER, 10))).isFalse();

        offer("holder", true, OTHER, 1);

        assertThat(clientsOfNextEntry()).contains("holder");
    }

    @Test
    void a_command_that_needs_a_whole_entry_shares_it_with_the_renewals() {
        inbox.offer(write("large", false, OTHER, MAX_BYTES + 1));
        offer("holder", true, OTHER, 1);

        assertThat(clientsOfNextEntry()).containsExactly("holder", "large");
    }

    @Test
    void entries_take_fewer_keyspace_commands_while_they_take_long() {
        inbox = inbox(10_000, Integer.MAX_VALUE);
        offer("client", false, CHEAP, 5_000);

        assertThat(Stream.of(10, 10, 500, 50_000, 10, 10)
                        .map(millis -> runEntry(Duration.ofMillis(millis)).size()))
                .containsExactly(128, 256, 512, 256, 16, 32);
    }

    @Test
    void a_connection_runs_hundreds_of_cheap_scripts_while_few_expensive_ones_of_others_run() {
        inbox = inbox(2_048, Integer.MAX_VALUE);
        IntStream.range(0, 100).forEach(client -> offer("expensive " + client, false, EXPENSIVE, 5));
        offer("redisson", false, CHEAP, 300);

        List<String> served = Stream.generate(this::clientsOfNextEntry)
                .limit(12)
                .flatMap(List::stream)
                .toList();

        assertThat(served).filteredOn("redisson"::equals).hasSize(300);
    }

    @Test
    void a_quiet_client_is_in_one_of_the_next_two_entries_beside_clients_that_were_cheap_before() {
        inbox = inbox(2_048, Integer.MAX_VALUE);
        IntStream.range(0, 200).forEach(client -> offer("c" + client, false, OTHER, 10));
        var unused = clientsOfNextEntry();
        IntStream.range(0, 200).forEach(client -> offer("c" + client, false, EXPENSIVE, 5));
        unused = clientsOfNextEntry();

        for (int i = 0; i < 300; i++) {
            offer("quiet", false, CHEAP, 1);

            assertThat(Stream.generate(this::clientsOfNextEntry).limit(2).anyMatch(it -> it.contains("quiet")))
                    .as("command %d", i)
                    .isTrue();
        }
    }

    @Test
    void after_an_expensive_command_only_cheap_ones_run_for_as_long_as_it_took() {
        Duration took = Duration.ofMillis(100);
        offer("expensive", false, EXPENSIVE, 2);
        assertThat(runEntry(took)).hasSize(1);
        assertThat(inbox.updatePause(1)).isEqualTo(took.toNanos() - 1);
        assertThat(inbox.hasOperations()).isFalse();

        offer("quiet", false, CHEAP, 1);
        assertThat(clientsOfNextEntry()).containsExactly("quiet");

        assertThat(inbox.updatePause(took.toNanos())).isEqualTo(Long.MAX_VALUE);
        assertThat(clientsOfNextEntry()).containsExactly("expensive");
    }
}
