package io.holdfast.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.v1.ListWaitsResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProbableDeadlockTest {
    private final LockTable table = new LockTable(Limits.DEFAULT);
    private long index;
    private long nanos;

    @BeforeEach
    void raiseLevel() {
        apply(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
    }

    private void apply(Command... commands) {
        var unused = table.apply(new Position(++index, nanos), List.of(commands));
    }

    /** Each request has an owner and a connection of its own. */
    private void request(String protocol, String owner, String name, String lock) {
        request(protocol, owner, name, lock, HoldTerms.PLAIN);
    }

    private void request(String protocol, String owner, String name, String lock, HoldTerms terms) {
        String origin = new ClientOrigin(protocol, "10.0.0.1:" + index, "", name).encode();
        apply(new Command.Acquire(
                new LeaseOwner.OneShot(owner),
                new LockName(lock),
                new RequestIdentity.Identified(1, index, nanos),
                TimeUnit.HOURS.toNanos(1),
                Bounds.WAIT_FOREVER,
                ClientOrigin.attach("label", origin),
                terms,
                false,
                ""));
    }

    private void python(int pid, String lock) {
        request("http", "random-" + index, "Python process host " + pid, lock);
    }

    private void zooKeeper(String lock) {
        request("zookeeper", "zookeeper:0xab-" + index, "", lock);
    }

    private List<String> cycleAfter(long seconds) {
        nanos += TimeUnit.SECONDS.toNanos(seconds);
        apply();
        return cycleThrough("");
    }

    private List<String> cycleThrough(String name) {
        return ProbableDeadlock.locksOf(table).flatMap(it -> ProbableDeadlock.among(it, name)).orElseThrow().stream()
                .map(it -> it.name().value())
                .toList();
    }

    @Test
    void processes_of_two_protocols_are_named_when_they_have_waited_for_five_seconds() {
        python(1, "0");
        python(1, "a");
        zooKeeper("b");
        python(2, "0"); // it leads to the cycle, but is no part of it
        python(2, "a");
        zooKeeper("a");
        python(1, "b");

        assertThat(cycleAfter(4)).isEmpty();
        assertThat(cycleAfter(1)).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void the_cycle_of_each_lock_is_found_beside_others() {
        List<String> locks = List.of("a", "b", "c", "d", "e");
        IntStream.range(0, 5).forEach(i -> python(i, locks.get(i)));
        IntStream.range(0, 5)
                .forEach(i -> python(i, List.of("b", "a", "d", "e", "c").get(i)));
        python(0, "outside");
        python(9, "outside");

        assertThat(cycleAfter(5)).isNotEmpty();
        assertThat(cycleThrough("a")).containsExactly("b", "a");
        assertThat(cycleThrough("c")).containsExactly("d", "e", "c");
        assertThat(cycleThrough("outside")).isEmpty();
    }

    @Test
    void two_leaders_that_stand_by_for_each_other_are_no_deadlock() {
        HoldTerms candidate = HoldTerms.PLAIN.withValue("host:1");
        request("http", "w", "Python process host 1", "a", candidate);
        request("http", "x", "Python process host 2", "b", candidate);
        request("http", "y", "Python process host 1", "b", candidate);
        request("http", "z", "Python process host 2", "a", candidate);

        assertThat(cycleAfter(60)).isEmpty();
    }

    @Test
    void a_long_queue_before_or_inside_a_deadlock_does_not_hide_it() {
        request("http", "x", "", "y");
        request("http", "w", "", "z");
        python(1, "p");
        python(2, "q");
        for (String lock : List.of("a", "p", "y")) {
            IntStream.range(0, 1_100).forEach(i -> python(100 + i, lock));
        }
        request("http", "x", "", "z");
        python(1, "q");
        assertThat(cycleAfter(60)).isEmpty();
        assertThat(WaitGraphReport.read(table, 1_000, "").response().getHasAllDeadlocks())
                .isTrue();

        request("http", "w", "", "y");
        python(2, "p");

        assertThat(cycleAfter(60)).containsExactlyInAnyOrder("p", "q");
        ListWaitsResponse.Builder response =
                WaitGraphReport.read(table, 1_000, "").response();
        assertThat(response.getEdgesList().subList(0, 2))
                .extracting(it ->
                        it.getWaiter().getId() + it.getName() + it.getBlocker().getId())
                .containsExactly("wyx", "xzw");
        assertThat(response.getIsCut()).isTrue();
        assertThat(response.getHasAllDeadlocks()).isTrue();
        assertThat(WaitGraphReport.read(table, 1, "").response().getHasAllDeadlocks())
                .isFalse();
        assertThat(table.stalledLocks(0, 1_000)).isEmpty();
    }

    @Test
    void threads_of_two_processes_in_one_queue_are_no_deadlock() {
        python(1, "a");
        python(2, "a");
        python(1, "a");
        python(2, "a");

        assertThat(cycleAfter(60)).isEmpty();
    }

    @Test
    void a_chain_of_processes_on_one_host_is_no_deadlock() {
        python(1, "a");
        python(2, "b");
        python(2, "a");
        python(3, "b");
        python(3, "a");

        assertThat(cycleAfter(60)).isEmpty();
    }

    @Test
    void programs_with_the_same_user_agent_are_not_one_process() {
        request("http", "w", "curl/8", "a");
        python(1, "b");
        python(1, "a");
        request("http", "x", "curl/8", "b");

        assertThat(cycleAfter(60)).isEmpty();
    }
}
