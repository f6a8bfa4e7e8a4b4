package io.holdfast.jepsen.checker;

import static io.holdfast.client.LockEvent.Kind.ACQUIRED;
import static io.holdfast.client.LockEvent.Kind.EXPIRED;
import static io.holdfast.client.LockEvent.Kind.LEFT_QUEUE;
import static io.holdfast.client.LockEvent.Kind.QUEUED;
import static io.holdfast.jepsen.load.LockCaller.NEVER_WAITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.evidence.Served;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.process.NodeOutage;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TimelyExpiryTest {
    private static final long MS = 1_000_000;
    private static final long TTL = 1_000;

    /** Somebody else is served every 200 ms. */
    private static final long[] ALWAYS = served(200);

    /** The lease of A expires while B waits, and B gets the lock after the given delay. */
    private static Verdict judge(long lateMillis, List<InjectedFault> faults, long... servedAt) {
        return judge(story(), lateMillis, faults, servedAt);
    }

    private static long[] served(long everyMillis) {
        return LongStream.iterate(6_000, at -> at < 16_000, at -> at + everyMillis)
                .toArray();
    }

    private static Story story() {
        return new Story().granted("A", 10, 6_000, 6_000);
    }

    private static Verdict judge(Story grant, long lateMillis, List<InjectedFault> faults, long... servedAt) {
        return judge(grant, lateMillis, faults, List.of(), "", servedAt);
    }

    private static Verdict judge(
            Story grant,
            long lateMillis,
            List<InjectedFault> faults,
            List<LockEvent> log,
            String note,
            long... servedAt) {
        var history = grant.grantedAfterWaiting("B", 20, 6_100, 6_900, 6_000 + TTL + lateMillis)
                .noted(note)
                .end();
        List<Served> served = Arrays.stream(servedAt)
                .mapToObj(at -> new Served(at * MS, at * MS))
                .toList();
        return new TimelyExpiry()
                .check(new Evidence(
                        history,
                        Map.of(Evidence.OBSERVER, log),
                        faults,
                        served,
                        FinalState.UNKNOWN,
                        HealthRecord.UNKNOWN));
    }

    /** The lease of A ends at 7,000 ms, and B receives its grant at 12,000 ms. */
    private static List<String> problemsWithLog(String note, LockEvent... log) {
        return judge(story(), 5_000, List.of(), List.of(log), note, ALWAYS).problems();
    }

    private static LockEvent event(long atMillis, LockEvent.Kind kind, String owner, long token) {
        return new LockEvent(
                atMillis,
                0,
                atMillis * MS,
                kind,
                Story.LOCK,
                owner,
                false,
                "",
                token,
                0,
                "",
                "",
                0,
                0,
                "",
                "",
                "",
                "",
                Optional.empty(),
                "",
                Optional.empty());
    }

    @Test
    void the_time_until_a_request_reaches_a_free_lock_does_not_count() {
        assertThat(problemsWithLog(
                        NEVER_WAITED,
                        event(6_200, QUEUED, "C", 0),
                        event(6_500, LEFT_QUEUE, "C", 0),
                        event(7_050, EXPIRED, "A", 10),
                        event(11_900, ACQUIRED, "B", 20)))
                .isEmpty();
    }

    @Test
    void a_lock_that_stays_free_while_a_client_is_in_its_queue_is_wrong() {
        assertThat(problemsWithLog(
                        NEVER_WAITED,
                        event(6_200, QUEUED, "B", 0),
                        event(7_050, EXPIRED, "A", 10),
                        event(11_900, ACQUIRED, "B", 20)))
                .hasSize(1);
        assertThat(problemsWithLog(
                        NEVER_WAITED,
                        event(7_050, EXPIRED, "A", 10),
                        event(7_100, QUEUED, "B", 0),
                        event(11_900, ACQUIRED, "B", 20)))
                .hasSize(1);
    }

    @Test
    void a_lock_that_stays_free_while_a_client_polls_is_wrong() {
        assertThat(problemsWithLog("", event(7_050, EXPIRED, "A", 10), event(11_900, ACQUIRED, "B", 20)))
                .hasSize(1);
    }

    @Test
    void a_lock_that_stays_free_because_its_waiter_was_dropped_is_wrong() {
        assertThat(problemsWithLog(
                        "",
                        event(6_200, QUEUED, "B", 0),
                        event(6_500, LEFT_QUEUE, "B", 0),
                        event(7_050, EXPIRED, "A", 10),
                        event(11_900, ACQUIRED, "B", 20)))
                .hasSize(1);
    }

    @Test
    void a_late_expiry_is_also_wrong_for_a_client_that_never_waited() {
        assertThat(problemsWithLog(NEVER_WAITED, event(11_800, EXPIRED, "A", 10), event(11_900, ACQUIRED, "B", 20)))
                .hasSize(1);
    }

    @Test
    void a_prompt_handover_is_correct() {
        Verdict verdict = judge(100, List.of());
        assertThat(verdict.operations()).isEqualTo(1);
        assertThat(verdict.problems()).isEmpty();
    }

    @Test
    void a_handover_that_is_seconds_late_while_others_are_served_is_wrong() {
        assertThat(judge(3_000, List.of(), ALWAYS).problems())
                .singleElement()
                .asString()
                .contains("granted to the next client 3000 ms after its lease");
    }

    @Test
    void a_late_handover_is_accepted_if_other_clients_are_also_served_slowly() {
        assertThat(judge(3_000, List.of(), served(800)).problems()).isEmpty();
        assertThat(judge(3_500, List.of(), served(800)).problems()).hasSize(1);
    }

    @Test
    void a_request_that_arrived_twice_may_have_renewed_the_lease_once_more() {
        assertThat(judge(story().sentTwice(), 6_500, List.of(), ALWAYS).problems())
                .isEmpty();
        assertThat(judge(story().sentTwice(), 6_700, List.of(), ALWAYS).problems())
                .hasSize(1);
    }

    @Test
    void lease_time_stops_while_there_is_no_leader() {
        assertThat(judge(8_000, List.of(), 6_000, 6_900, 9_600, 15_000).operations())
                .isZero();
        InjectedFault fault = new InjectedFault(
                "leader-kill", "killed n1", 2_000 * MS, 3_000 * MS, "it was away", List.of(), NodeOutage.NONE);
        assertThat(judge(8_000, List.of(fault)).operations()).isZero();
    }
}
