package io.holdfast.server.node;

import static io.holdfast.core.model.FeatureLevel.OLDEST_SERVED;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Limits;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.NodeSupport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the leader raises the cluster's feature level, and when it waits. */
class FeatureLevelRaiserTest {
    private static final int NEXT = OLDEST_SERVED + 1;
    private static final Cluster.Member N1 = member("n1");
    private static final Cluster.Member N2 = member("n2");
    private static final Cluster.Member N3 = member("n3");

    private final OneTable store = new OneTable();
    private final Map<Cluster.Member, CompletableFuture<Integer>> known = new HashMap<>();
    private final List<Cluster.Member> asked = new ArrayList<>();
    private List<Cluster.Member> members = List.of(N1, N2, N3);
    private boolean isLeading = true;
    private long nanos;
    private final FeatureLevelRaiser levels =
            new FeatureLevelRaiser("n1", new NodeSupport(NEXT, 512), new Seen(), store, this::ask, () -> nanos);

    @BeforeEach
    void all_members_support_the_newest_level() {
        knows(N2, NEXT);
        knows(N3, NEXT);
    }

    @Test
    void the_level_is_raised_when_all_members_know_a_higher_one() {
        levels.poll();

        assertThat(store.submitted).containsExactly(new Command.RaiseFeatureLevel(NEXT));
    }

    @Test
    void the_leader_waits_for_a_member_that_supports_no_higher_level() {
        knows(N3, OLDEST_SERVED);
        levels.poll();
        assertThat(store.submitted).isEmpty();

        knows(N3, NEXT);
        passSecond();
        levels.poll();
        assertThat(store.submitted).hasSize(1);
    }

    @Test
    void the_leader_waits_for_a_member_that_does_not_answer() {
        isSilent(N3);

        pollForLong();

        assertThat(store.submitted).isEmpty();
    }

    @Test
    void a_newer_member_does_not_raise_the_level_above_what_this_node_supports() {
        knows(N2, NEXT + 1);
        knows(N3, NEXT + 2);

        levels.poll();

        assertThat(store.submitted).containsExactly(new Command.RaiseFeatureLevel(NEXT));
    }

    @Test
    void a_node_that_holds_the_level_back_does_not_raise_it() {
        FeatureLevelRaiser held = new FeatureLevelRaiser(
                "n1", new NodeSupport(OLDEST_SERVED, 512), new Seen(), store, this::ask, () -> nanos);

        held.poll();

        assertThat(store.submitted).isEmpty();
    }

    @Test
    void a_member_that_joined_during_the_query_is_asked_before_the_level_is_raised() {
        CompletableFuture<Integer> slow = new CompletableFuture<>();
        known.put(N3, slow);
        levels.poll();
        members = List.of(N1, N2, N3, member("n4"));

        slow.complete(NEXT);

        assertThat(store.submitted).isEmpty();
    }

    @Test
    void no_member_is_asked_if_the_level_cannot_be_raised() {
        levels.poll();
        asked.clear();

        passSecond();
        levels.poll();

        assertThat(asked).isEmpty();
    }

    @Test
    void a_follower_asks_no_member() {
        isLeading = false;

        levels.poll();

        assertThat(asked).isEmpty();
    }

    @Test
    void members_are_asked_at_most_once_a_second() {
        knows(N3, OLDEST_SERVED);
        levels.poll();
        levels.poll();
        assertThat(asked).containsExactly(N2, N3);

        passSecond();
        levels.poll();
        assertThat(asked).hasSize(4);
    }

    @Test
    void a_raise_that_was_refused_is_tried_again() {
        store.refuses = true;
        levels.poll();
        store.refuses = false;
        passSecond();
        levels.poll();

        assertThat(store.submitted).hasSize(2);
        assertThat(store.level).isEqualTo(NEXT);
    }

    @Test
    void the_first_memory_limit_fits_the_smallest_heap() {
        FeatureLevelRaiser large =
                new FeatureLevelRaiser("n1", new NodeSupport(NEXT, 4_096), new Seen(), store, this::ask, () -> nanos);
        store.level = 1;

        large.poll();

        assertThat(store.submitted).containsExactly(new Command.RaiseFeatureLevel(NEXT, 928));
    }

    @Test
    void a_limit_that_the_heaps_of_a_majority_cannot_hold_is_lowered() {
        Map<Cluster.Member, Long> heaps = new HashMap<>(Map.of(N2, 512L, N3, 512L));
        FeatureLevelRaiser small = new FeatureLevelRaiser(
                "n1",
                new NodeSupport(OLDEST_SERVED, 256),
                new Seen(),
                store,
                it -> CompletableFuture.completedFuture(new NodeSupport(NEXT, heaps.getOrDefault(it, 0L))),
                () -> nanos);
        small.poll();
        nanos += FeatureLevelRaiser.HEAP_CHECK_PERIOD.toNanos();
        small.poll();
        assertThat(store.submitted).as("with one small heap").isEmpty();

        heaps.put(N3, 320L);
        nanos += FeatureLevelRaiser.HEAP_CHECK_PERIOD.toNanos();
        small.poll();

        assertThat(store.submitted)
                .singleElement()
                .isInstanceOfSatisfying(
                        Command.SetLimit.class, it -> assertThat(it.most()).isEqualTo(64));
    }

    @Test
    void old_data_reaches_the_served_level_without_a_silent_member_but_no_higher_one() {
        store.level = 1;
        isSilent(N3);
        levels.poll();
        assertThat(store.submitted).as("while the member may be starting").isEmpty();
        assertThat(levels.trouble()).map(Trouble::kind).contains(Trouble.Kind.CATCHING_UP);

        pollForLong();

        assertThat(store.submitted).containsExactly(new Command.RaiseFeatureLevel(OLDEST_SERVED));
        assertThat(levels.trouble()).isEmpty();
    }

    @Test
    void old_data_stays_as_it_is_while_no_majority_is_known_to_read_the_next_level() {
        store.level = OLDEST_SERVED - 1;
        isSilent(N2);
        isSilent(N3);

        pollForLong();

        assertThat(store.submitted).isEmpty();
        assertThat(levels.trouble().orElseThrow().message()).contains("no answer at the client port of n2 and n3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leader_and_follower_name_a_member_that_is_too_old(boolean leads) {
        isLeading = leads;
        store.level = OLDEST_SERVED - 1;
        knows(N3, OLDEST_SERVED - 1);

        pollForLong();

        assertThat(store.submitted).isEmpty();
        assertThat(levels.trouble().orElseThrow().message()).contains("node n3", "stop all nodes");
    }

    private void pollForLong() {
        for (long second = 0; second <= FeatureLevelRaiser.WAIT_FOR_SILENT.toSeconds() + 1; second++) {
            levels.poll();
            passSecond();
        }
    }

    private void isSilent(Cluster.Member member) {
        known.put(member, CompletableFuture.failedFuture(new IllegalStateException("no answer")));
    }

    private CompletionStage<NodeSupport> ask(Cluster.Member member) {
        asked.add(member);
        return Objects.requireNonNull(known.get(member))
                .thenApply(level -> new NodeSupport(level, member.equals(N2) ? 2_048 : 8_192));
    }

    private void knows(Cluster.Member member, int level) {
        known.put(member, CompletableFuture.completedFuture(level));
    }

    private void passSecond() {
        nanos += Duration.ofSeconds(1).toNanos();
    }

    private static Cluster.Member member(String id) {
        return new Cluster.Member(id, id + ":1", id + ":2");
    }

    /** The cluster as the leader sees it, or a follower. */
    private final class Seen implements Cluster {
        @Override
        public boolean isLeading() {
            return isLeading;
        }

        @Override
        public View view() {
            return new View(Role.LEADER, 1, Optional.of("n1"), isLeading, members, Optional.empty());
        }
    }

    /** A store that records its commands, and accepts any level. */
    private static final class OneTable implements ReplicatedStore {
        final List<Command> submitted = new ArrayList<>();
        final LockTable table = new LockTable(Limits.DEFAULT);
        boolean refuses;
        int level = OLDEST_SERVED;

        @Override
        public Answer<Integer> featureLevel() {
            return new Answer<>(level, 0, 0);
        }

        @Override
        public CompletionStage<Answer<Outcome>> submit(Command command, Classification classification) {
            submitted.add(command);
            if (refuses) {
                return CompletableFuture.failedFuture(new IllegalStateException("not now"));
            }
            if (command instanceof Command.RaiseFeatureLevel raise) {
                level = raise.level();
            }
            return CompletableFuture.completedFuture(new Answer<>(new Outcome.FeatureLevel(level), 1, 0));
        }

        @Override
        public CompletionStage<Answer<Outcome>> acquire(
                Command acquire, Duration block, Classification classification) {
            throw new AssertionError("nobody acquires here");
        }

        @Override
        public <T> CompletionStage<Answer<T>> read(Function<LockTable, T> query, Classification classification) {
            return CompletableFuture.completedFuture(readStale(query));
        }

        @Override
        public <T> Answer<T> readStale(Function<LockTable, T> query) {
            return new Answer<>(query.apply(table), table.appliedIndex(), 0);
        }

        @Override
        public OptionalLong staleMillis() {
            return OptionalLong.of(0);
        }
    }
}
