package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.evidence.FinalState.NodeState;
import io.holdfast.jepsen.evidence.Served;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.RenewingClient;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.process.NodeOutage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the check for what must eventually happen: a leader is elected, service resumes, nodes catch up, and leases are
 * renewed.
 */
class LivenessTest {
    private static final long S = 1_000_000_000;
    private static final long END = 60;

    private static Evidence evidence(List<Operation> operations, List<InjectedFault> faults, long... served) {
        return new Evidence(
                new RunHistory(operations),
                Map.of(),
                faults,
                LongStream.of(served).mapToObj(at -> new Served(at * S, at * S)).toList(),
                FinalState.UNKNOWN,
                HealthRecord.UNKNOWN);
    }

    private static InjectedFault fault(String nemesis, long from, long until) {
        return new InjectedFault(nemesis, nemesis, from * S, until * S, "it was met", List.of(), NodeOutage.NONE);
    }

    /** A client that renews has a lock from second 1 on, and loses it in second 30. */
    private static List<Operation> lostAt30() {
        String lock = "faults/lock/c1-1-1";
        long ttl = RenewingClient.TTL.toNanos();
        return List.of(
                new Operation(
                        1,
                        new RecordedCall("c1-1/1", Action.ACQUIRE, lock, RecordedMode.EXCLUSIVE, 0),
                        S,
                        S,
                        Answer.YES,
                        Optional.of(new RecordedLease(7, ttl, S, S + ttl)),
                        List.of(),
                        ""),
                new Operation(
                        2,
                        new RecordedCall("c1-1/1", Action.FORGET, lock, RecordedMode.EXCLUSIVE, 7),
                        30 * S,
                        30 * S,
                        Answer.YES,
                        Optional.empty(),
                        List.of(),
                        RenewingClient.LOST + "deadline"));
    }

    private static long[] always() {
        return LongStream.rangeClosed(0, END).toArray();
    }

    @Test
    void a_renewed_lease_that_is_lost_while_others_are_served_is_wrong() {
        Verdict verdict = new KeptLeases().check(evidence(lostAt30(), List.of(), always()));

        assertThat(verdict.operations()).isEqualTo(1);
        assertThat(verdict.problems()).singleElement().asString().contains("lost: deadline");
    }

    @Test
    void a_client_that_was_frozen_or_had_no_cluster_may_lose_its_lease() {
        List<InjectedFault> pause = List.of(fault("client-pause", 15, 22));
        long[] gap =
                LongStream.rangeClosed(0, END).filter(at -> at < 18 || at > 25).toArray();

        assertThat(new KeptLeases().check(evidence(lostAt30(), pause, always())).problems())
                .isEmpty();
        assertThat(new KeptLeases().check(evidence(lostAt30(), List.of(), gap)).problems())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"idle-connections", "upgrade"})
    void service_must_resume_during_a_fault_that_leaves_a_majority_unharmed(String nemesis) {
        long[] gap =
                LongStream.rangeClosed(0, END).filter(at -> at < 11 || at > 30).toArray();

        assertThat(new Availability()
                        .check(evidence(List.of(), List.of(fault(nemesis, 10, 30)), gap))
                        .problems())
                .hasSize(1);
        assertThat(new Availability()
                        .check(evidence(List.of(), List.of(fault("majority-kill", 10, 30)), gap))
                        .problems())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"preferred-partition", "restart-transfer"})
    void a_node_that_stops_serving_after_a_transfer_is_reported_unless_another_fault_explains_it(String nemesis) {
        long[] always = LongStream.rangeClosed(0, END).toArray();
        InjectedFault seen = new InjectedFault(
                nemesis, "fault", 10 * S, 30 * S, "it was met", List.of("n3 is silent"), NodeOutage.NONE);

        assertThat(new Availability()
                        .check(evidence(List.of(), List.of(seen), always))
                        .problems())
                .containsExactly("n3 is silent");
        assertThat(new Availability()
                        .check(evidence(List.of(), List.of(seen, fault("leader-kill", 12, 15)), always))
                        .problems())
                .isEmpty();
    }

    @Test
    void service_that_never_resumes_is_reported() {
        assertThat(new Availability()
                        .check(evidence(lostAt30(), List.of(), 1, 2, 3))
                        .problems())
                .hasSize(1);
    }

    @Test
    void a_node_that_does_not_catch_up_is_named() {
        List<NodeState> replicas = List.of(new NodeState("n1", 5, "d"));
        FinalState after = new FinalState(List.of(), replicas, List.of(), List.of(), List.of("n1 is late"), List.of());
        Evidence evidence =
                new Evidence(new RunHistory(List.of()), Map.of(), List.of(), List.of(), after, HealthRecord.UNKNOWN);

        assertThat(ClusterRule.CATCH_UP.check(evidence).problems()).containsExactly("n1 is late");
    }

    private static InjectedFault outage(String node, long from, long until) {
        return new InjectedFault(
                "fault",
                node,
                from * S,
                until * S,
                "it was met",
                List.of(),
                new NodeOutage(List.of(node), 3, until * S));
    }

    @Test
    void the_time_without_a_majority_is_cut_out_of_a_gap() {
        Evidence evidence = evidence(List.of(), List.of(outage("n1", 2, 20), outage("n2", 5, 17)), 1, 23);

        assertThat(Availability.gapsWithMajority(evidence))
                .containsExactly(new Availability.Gap(S, 5 * S), new Availability.Gap(17 * S, 23 * S));
    }

    @Test
    void two_faults_of_one_node_leave_a_majority() {
        List<InjectedFault> faults = List.of(outage("n1", 2, 20), outage("n1", 5, 17), fault("transfers", 3, 9));

        assertThat(Availability.gapsWithMajority(evidence(List.of(), faults, 1, 23)))
                .containsExactly(new Availability.Gap(S, 23 * S));
    }
}
