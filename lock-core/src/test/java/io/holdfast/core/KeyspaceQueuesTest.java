package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The requests of a keyspace share the queue of a lock with all other clients. */
class KeyspaceQueuesTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final LockName JOB = new LockName("job");

    private final TestStore store = raised(FeatureLevel.NEWEST);

    private static TestStore raised(int level) {
        TestStore store = new TestStore(Limits.DEFAULT, List.of(new Requester()));
        store.run(new Command.RaiseFeatureLevel(level));
        return store;
    }

    private static Command on(String steps) {
        return new Command.OnKeyspace("queue", new Bytes(steps));
    }

    private String run(String steps) {
        return ((Outcome.KeyspaceReply) store.run(on(steps))).reply().latin1();
    }

    /** {@return the changes that the keyspace was told for a command, without those about other clients} */
    private static List<String> told(TestStore store, Command command) {
        return store.runTogether(List.of(command)).messages().stream()
                .map(it -> it.content().latin1())
                .filter(it -> !it.equals("used"))
                .toList();
    }

    @Test
    void requests_wait_in_order_with_other_clients_also_after_a_restart() {
        store.tries("job", "java", TTL);
        assertThat(run("request a")).isEqualTo("waits");
        store.waits("job", "later", TTL);
        assertThat(run("ahead -")).isEqualTo(":later queue:a :java");

        TestStore restarted = store.restarted();

        assertThat(told(restarted, restarted.releasing("job", "java"))).containsExactly("granted a");
        assertThat(restarted.holder("job")).contains("a");
        assertThat(told(restarted, on("withdraw a"))).isEmpty();
        assertThat(restarted.holder("job")).contains("later");
        assertThat(told(restarted, restarted.releasing("job", "later"))).containsExactly("freed");
    }

    @Test
    void a_client_with_the_name_of_a_request_is_another_owner() {
        run("share a,share b,request c");

        assertThat(store.release("job", "a")).isInstanceOf(Outcome.NotHeld.class);
        store.waits("job", "c", TTL);
        assertThat(store.restarted().queue("job")).containsExactly("c", "c");
        run("withdraw c,withdraw b,withdraw a");
        assertThat(store.release("job", "c")).isInstanceOf(Outcome.Released.class);
        assertThat(store.lock("job")).isEmpty();
    }

    @Test
    void a_grant_is_not_reported_to_a_later_request_with_the_same_name() {
        run("request a,request b");
        store.waits("job", "java", TTL);

        assertThat(told(store, on("withdraw a,withdraw b,request b"))).isEmpty();

        assertThat(store.holder("job")).contains("java");
        assertThat(store.queue("job")).containsExactly("b");
    }

    @Test
    void a_revocation_is_announced_and_reported_when_it_ends_the_hold() {
        long token = Long.parseLong(run("request a"));

        assertThat(told(store, store.revoking("job", token, TTL))).containsExactly("revoking a");
        store.passWithoutTick(TTL);

        assertThat(store.tick().messages())
                .containsExactly(
                        new Applied.Message(-1, "queue", new Bytes("revoked a")),
                        new Applied.Message(-1, "queue", new Bytes("freed")));
    }

    @Test
    void a_conversion_lets_readers_in_and_lists_show_the_lease_of_the_keyspace() {
        long first = Long.parseLong(run("request a"));
        store.waitsToShare("job", "reader", TTL);

        assertThat(Long.parseLong(run("convert a"))).isGreaterThan(first);

        assertThat(store.holders("job")).containsExactly("a", "reader");
        assertThat(store.lock("job").orElseThrow().holders().getFirst().ttlNanos())
                .isEqualTo(7);
    }

    @Test
    void a_semaphore_is_refused() {
        store.takes("job", "java", 1, 3, TTL);

        assertThat(run("request a")).isEqualTo("job is a semaphore, not a lock");
    }

    @Test
    void beside_older_nodes_a_keyspace_is_told_nothing() {
        TestStore old = raised(ReplayLevels.LOCK_CHANGES - 1);
        Command acquire = store.asking("job", "java", TTL, Duration.ZERO);

        assertThat(old.runTogether(List.of(acquire)).messages()).isEmpty();
        assertThat(store.runTogether(List.of(acquire)).messages()).hasSize(1);
    }

    @Test
    void a_command_with_a_request_id_runs_once_and_only_after_the_one_that_it_follows() {
        assertThat(store.run(identified("request b", 2, true))).isInstanceOf(Outcome.TooLate.class);
        store.run(identified("request a", 1, false));
        store.run(identified("request b", 2, true));
        run("withdraw a");

        TestStore restarted = store.restarted();

        assertThat(restarted.run(identified("request a", 1, false))).isInstanceOf(Outcome.AlreadyAnswered.class);
        restarted.pass(Duration.ofMinutes(2));
        assertThat(restarted.run(identified("request a", 1, false))).isInstanceOf(Outcome.TooLate.class);
        assertThat(restarted.holder("job")).contains("b");
        assertThat(restarted.queue("job")).isEmpty();
    }

    private static Command identified(String steps, long number, boolean followsPrevious) {
        return new Command.OnKeyspace(
                "queue", new Bytes(steps), Optional.of(new RequestIdentity.Identified(9, number, 0)), followsPrevious);
    }

    /** A keyspace without records. Its commands call {@link KeyspaceQueues}, and its messages name the changes. */
    private static final class Requester implements KeyspaceType {
        @Override
        public String id() {
            return "queue";
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.KEYSPACES;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            return new Steps(locks.queues());
        }
    }

    private static final class Steps implements HostedKeyspace, KeyspaceType.Loader {
        private final KeyspaceQueues queues;
        private final List<Bytes> messages = new ArrayList<>();

        Steps(KeyspaceQueues queues) {
            this.queues = queues;
        }

        @Override
        public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
            String reply = "";
            for (String step : command.latin1().split(",", -1)) {
                String[] words = step.split(" ", -1);
                reply = run(words[0], new LeaseOwner.OneShot(words[1]));
            }
            return new Outcome.KeyspaceReply(new Bytes(reply));
        }

        private String run(String verb, LeaseOwner.OneShot owner) {
            List<String> ahead = new ArrayList<>();
            switch (verb) {
                case "withdraw" -> queues.withdraw(JOB, owner, false);
                case "ahead" -> queues.ahead(JOB).forEach(it -> ahead.add(it.keyspace() + ":" + it.name()));
                case "convert" -> {
                    return "" + queues.convertToShared(JOB, owner).orElseThrow().value();
                }
                default -> {
                    HoldMode mode = verb.equals("share") ? HoldMode.SHARED : HoldMode.EXCLUSIVE;
                    return queues.refusal(JOB, "")
                            .orElseGet(() -> queues.request(JOB, owner, mode, "", "")
                                    .map(token -> "" + token.value())
                                    .orElse("waits"));
                }
            }
            return String.join(" ", ahead);
        }

        @Override
        public void onLockChange(long leaseTimeNanos, LockChange change) {
            if (change instanceof LockChange.LeaderChanged) {
                return; // the tests of the ports check what it is for
            }
            messages.add(new Bytes(
                    switch (change) {
                        case LockChange.LeaderChanged it -> throw new AssertionError();
                        case LockChange.Granted it -> "granted " + it.owner();
                        case LockChange.Revoking it -> "revoking " + it.owner();
                        case LockChange.Revoked it -> "revoked " + it.owner();
                        case LockChange.UsedByOther it -> "used";
                        case LockChange.Freed it -> "freed";
                    }));
        }

        @Override
        public List<Bytes> takeMessages() {
            List<Bytes> taken = List.copyOf(messages);
            messages.clear();
            return taken;
        }

        @Override
        public Optional<RequestLease> leaseOf(LockName name, LeaseOwner.OneShot owner) {
            return Optional.of(new RequestLease(7, Long.MAX_VALUE));
        }

        @Override
        public void add(String id, String content) {}

        @Override
        public HostedKeyspace finish() {
            return this;
        }

        @Override
        public long bytes() {
            return 0;
        }

        @Override
        public int changeCount() {
            return 0;
        }

        @Override
        public SortedMap<String, Optional<String>> takeChanges() {
            return new TreeMap<>();
        }

        @Override
        public Iterable<Map.Entry<String, String>> records() {
            return List.of();
        }

        @Override
        public long digest() {
            return 0;
        }
    }
}
