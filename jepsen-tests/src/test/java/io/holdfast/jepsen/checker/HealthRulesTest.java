package io.holdfast.jepsen.checker;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.health.HealthRecord.Diagnosis;
import io.holdfast.jepsen.health.HealthRecord.NodeAttempt;
import io.holdfast.jepsen.health.HealthRecord.ReadySpan;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.process.NodeOutage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The rules {@code ready-nodes} and {@code doctor}. All times are in seconds. */
class HealthRulesTest {
    private final List<ReadySpan> ready = new ArrayList<>();
    private final List<NodeAttempt> attempts = new ArrayList<>();
    private final List<Diagnosis> diagnoses = new ArrayList<>();
    private final List<InjectedFault> faults = new ArrayList<>();

    @Test
    void a_ready_node_must_grant_a_lock_also_during_a_fault_and_while_others_do() {
        fault("partition-leader", 0, 40);
        ready("n1", 0, 40);
        attempts("n1", 0, 10, "");
        attempts("n1", 10, 30, "NO_LEADER");
        attempts("n1", 30, 40, "");
        attempts("n2", 0, 40, "");

        assertThat(problems(new ReadyNodes()))
                .containsExactly("n1 was ready from 10000 to 30000 ms, but all 20 acquires there failed: NO_LEADER");
    }

    @Test
    void a_node_has_time_to_notice_that_it_cannot_serve() {
        ready("n1", 0, 20);
        ready("n1", 50, 70);
        attempts("n1", 0, 10, "");
        attempts("n1", 10, 60, "NO_LEADER");

        assertThat(problems(new ReadyNodes())).isEmpty();
    }

    @Test
    void single_failures_on_a_busy_machine_are_allowed() {
        ready("n1", 0, 60);
        attempts("n1", 0, 12, "DEADLINE_EXCEEDED");
        attempts("n1", 12, 13, "");
        attempts.add(new NodeAttempt("n1", SECONDS.toNanos(13), SECONDS.toNanos(50), "DEADLINE_EXCEEDED"));

        assertThat(problems(new ReadyNodes())).isEmpty();
    }

    @Test
    void a_full_store_refuses_locks_and_stays_ready() {
        fault(Nemeses.FULL_STORE, 5, 35);
        ready("n1", 0, 40);
        attempts("n1", 5, 35, "STORE_FULL");

        assertThat(problems(new ReadyNodes())).isEmpty();
    }

    @Test
    void doctor_must_exit_with_0_in_a_healthy_cluster() {
        diagnoses.add(new Diagnosis(0, "", 0, "nothing needs attention"));
        diagnoses.add(new Diagnosis(1, "", 3, "ok       disks\nproblem  majority"));

        assertThat(problems(ClusterRule.DOCTOR))
                .containsExactly("doctor exited with 3 after all faults were repaired: problem  majority");
    }

    @Test
    void doctor_must_notice_a_fault_unless_another_nemesis_can_have_repaired_it() {
        fault("blocked-client-port", 0, 30);
        diagnoses.add(new Diagnosis(SECONDS.toNanos(25), "a firewall", 0, ""));
        assertThat(problems(ClusterRule.DOCTOR)).containsExactly("doctor exited with 0 during this fault: a firewall");

        fault("members", 10, 15);
        assertThat(problems(ClusterRule.DOCTOR)).isEmpty();
    }

    private void ready(String node, int from, int until) {
        ready.add(new ReadySpan(node, SECONDS.toNanos(from), SECONDS.toNanos(until)));
    }

    private void attempts(String node, int from, int until, String failure) {
        for (int at = from; at < until; at++) {
            attempts.add(new NodeAttempt(node, SECONDS.toNanos(at), SECONDS.toNanos(at + 1), failure));
        }
    }

    private void fault(String nemesis, int from, int until) {
        faults.add(new InjectedFault(
                nemesis, nemesis, SECONDS.toNanos(from), SECONDS.toNanos(until), "seen", List.of(), NodeOutage.NONE));
    }

    private List<String> problems(Checker rule) {
        HealthRecord health = new HealthRecord(ready, attempts, diagnoses);
        return rule.check(new Evidence(
                        new RunHistory(List.of()), Map.of(), faults, List.of(), FinalState.UNKNOWN, health))
                .problems();
    }
}
