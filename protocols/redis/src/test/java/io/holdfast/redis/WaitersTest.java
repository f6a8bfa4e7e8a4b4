package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.keyspace.store.ListWaiters;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The replicated queues of blocking commands. */
class WaitersTest {
    private final RedisTable redis = new RedisTable(ReplayLevels.REDIS_LIBRARIES);
    private final Map<String, Long> tickets = new TreeMap<>();

    /** Sends the next attempt of a waiter, as its node does. */
    private RedisReply attempt(String id, String command) {
        RedisReply reply =
                redis.run(("holdfast.wait " + id + " " + tickets.getOrDefault(id, 0L) + " " + command).split(" ", -1));
        if (reply instanceof RedisReply.Int ticket) {
            tickets.put(id, ticket.value());
        }
        return reply;
    }

    private void assertWaits(String id, String command) {
        assertThat(attempt(id, command)).isInstanceOf(RedisReply.Int.class);
    }

    private void assertCalled(String id) {
        assertThat(redis.takeMessages()).containsOnly(new KeyspaceMessage.WaiterCalled(id));
    }

    @Test
    void waiters_get_elements_in_the_order_of_their_arrival_also_after_a_restart() {
        assertWaits("z", "blpop other signal 0");
        assertWaits("y", "blmove signal done left right 0");
        String digest = redis.table.digest();
        redis.restart();
        assertThat(redis.table.digest()).isEqualTo(digest);

        redis.run("RPUSH", "signal", "1", "2", "3");
        assertCalled("z");
        assertWaits("x", "blpop signal 0");
        assertWaits("y", "blmove signal done left right 0");

        assertThat(attempt("z", "blpop other signal 0")).isEqualTo(RedisReply.strings(List.of("signal", "1")));
        assertCalled("y");
        assertThat(attempt("y", "blmove signal done left right 0")).isEqualTo(new RedisReply.Bulk("2"));
        assertCalled("x");
        assertThat(attempt("x", "blpop signal 0")).isEqualTo(RedisReply.strings(List.of("signal", "3")));
    }

    @Test
    void a_waiter_whose_node_has_died_takes_nothing_and_delays_the_next_one_by_its_turn() {
        assertWaits("dead", "blpop signal 0");
        assertWaits("next", "blpop signal 0");
        redis.run("EVAL", "redis.call('lpush', 'signal', 1) redis.call('pexpire', 'signal', 1000)", "0");
        assertCalled("dead");

        redis.tick(ListWaiters.TURN_MILLIS + 1);

        assertCalled("next");
        assertThat(attempt("next", "blpop signal 0")).isEqualTo(RedisReply.strings(List.of("signal", "1")));
    }

    @Test
    void a_waiter_that_was_late_gets_its_place_back() {
        assertWaits("late", "blpop signal 0");
        redis.tick(ListWaiters.LEASE_MILLIS + 1);
        assertWaits("next", "blpop signal 0");
        assertWaits("late", "blpop signal 0");

        redis.run("RPUSH", "signal", "1");

        assertCalled("late");
    }

    @Test
    void waiters_that_leave_or_expire_use_no_memory() {
        assertWaits("a", "blpop signal 0");
        assertWaits("b", "bzpopmin signal 0");
        assertThat(redis.bytes()).isPositive();

        redis.run("holdfast.leave", "a");
        redis.tick(ListWaiters.LEASE_MILLIS + 1);

        assertThat(redis.bytes()).isZero();
        assertThat(redis.table.keyspace(ReplicatedKeyspace.TYPE).nextDeadlineNanos())
                .isEmpty();
    }

    @Test
    void a_target_that_another_client_holds_leaves_the_element_to_the_next_waiter() {
        assertWaits("a", "brpoplpush signal held 0");
        assertWaits("b", "blpop signal 0");
        redis.acquire("held", "java");
        redis.run("RPUSH", "signal", "1");
        assertCalled("a");

        assertThat(error(attempt("a", "brpoplpush signal held 0"))).contains("the lock is held by 'java'");

        assertCalled("b");
        assertThat(redis.number("LLEN", "signal")).isOne();
    }

    @Test
    void waiting_needs_the_permission_for_all_keys() {
        for (String command : List.of("blpop orders/1 other 0", "blmove orders/1 other left left 0")) {
            assertThat(error(redis.runAs("", List.of("orders/"), ("holdfast.wait a 0 " + command).split(" ", -1))))
                    .startsWith("NOPERM");
        }
        assertThat(redis.bytes()).isZero();
    }

    @Test
    void a_full_store_takes_no_new_waiter_and_keeps_the_old_ones() {
        assertWaits("old", "blpop signal 0");
        redis.run(RedisTable.repeating(1_000, "RPUSH", "jobs", "x".repeat(1_000)));
        redis.apply(List.of(new Command.SetLimit(Limit.STORE_MIB, 1, redis.request())));

        assertThat(error(attempt("new", "blpop signal 0"))).startsWith("OOM limit reached");
        assertWaits("old", "blpop signal 0");
    }
}
