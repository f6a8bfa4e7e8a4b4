package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.run.FaultRun;
import io.holdfast.jepsen.run.RunSpec;
import io.holdfast.jepsen.spec.TraceCheck;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Short runs of {@code holdfast-faults}. The folder of a run is kept if it breaks a rule. */
@Tag("faults")
@Isolated // nodes that wait for the processor break the rules availability and catch-up
class FaultRunIT {
    private static final int SECONDS = 20;

    @Test
    void clients_of_all_protocols_and_fenced_writers_keep_every_rule() throws IOException, InterruptedException {
        run(List.of(Workload.ALL_PROTOCOLS, Workload.FENCED), "leader-kill partition-leader", SECONDS, true);
    }

    @ParameterizedTest
    @Tag("extended") // CI has the run with all protocols
    @CsvSource({"LOCK, leader-kill partition-leader", "FENCED, client-pause lost-answers"})
    void every_rule_is_kept_and_every_fault_takes_effect(Workload workload, String nemeses)
            throws IOException, InterruptedException {
        run(workload, nemeses, SECONDS);
    }

    /** Each of these faults also has a test outside the harness, which the comments name. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({
        // ProductionSetupIT, SnapshotCrashIT
        "SEMAPHORE, members snapshots client-kill",
        // BadDiskIT, SimulationTest
        "LOCK, disk-stall peer-replies",
        "LOCK, disk-stall-kill",
        // ClientScenariosIT
        "HOLDERS, leader-kill client-cut",
        // OperatorsIT
        "HOLDERS, restore",
        // SnapshotCrashIT
        "READ_WRITE, snapshot-replies",
        // LateRequestsIT
        "LOCK, late-messages",
        // RestartedNodeIT
        "REDIS_MIXED, permissions-restart",
        // ChannelsIT, PeerConnectionsTest. Not both at the same time: a renewal could then fail on each way to the
        // leader, until the lease is over.
        "FENCED, silent-nodes",
        "FENCED, silent-clients",
        "SEMAPHORE, idle-connections",
        // PowerFailureIT
        "LOCK, power-one power-all",
        "LOCK, power-early",
        // NarrowLinkIT
        "LOCK, narrow-link",
        "LOCK, permissions-behind",
        // LeaderRouterTest, ChannelsIT
        "FENCED, packet-loss",
        "FENCED, vanished-host"
    })
    void every_rule_is_kept_under_rarer_faults(Workload workload, String nemeses)
            throws IOException, InterruptedException {
        run(workload, nemeses, SECONDS);
    }

    /** A node has 15 s to notice these faults, so a shorter run would test nothing. */
    @ParameterizedTest
    @Tag("nightly")
    @ValueSource(strings = {"resize", "blocked-client-port", "expired-certificate", "unread-log"})
    void a_ready_node_serves(String nemesis) throws IOException, InterruptedException {
        run(Workload.LOCK, nemesis, 30);
    }

    /** A node may pause for 6 s, so a shorter run would test nothing. CI has SuccessorsTest and NarrowLinkIT. */
    @ParameterizedTest
    @Tag("nightly")
    @ValueSource(strings = {"preferred-partition", "restart-transfer"})
    void a_member_that_cannot_serve_does_not_become_the_leader(String nemesis)
            throws IOException, InterruptedException {
        run(Workload.LOCK, nemesis, 22);
    }

    /** Traces only one workload, because the others do the same in Raft. */
    private static void run(Workload workload, String nemeses, int seconds) throws IOException, InterruptedException {
        run(List.of(workload), nemeses, seconds, workload == Workload.LOCK);
    }

    private static void run(List<Workload> workloads, String nemeses, int seconds, boolean isTraced)
            throws IOException, InterruptedException {
        long seed = Long.getLong("holdfast.seed", System.nanoTime());
        System.out.println("faults: -Dholdfast.seed=" + seed);
        long electionTimeout = Long.getLong("holdfast.election-timeout", 0);
        RunSpec spec = new RunSpec(
                workloads, List.of(nemeses.split(" ", -1)), seconds, seed, 3, 12, 3, electionTimeout, false, 0);
        Path folder = Path.of("target", "clusters", "run-" + spec.title() + "-" + System.currentTimeMillis());
        JavaCommand java = ClassArchive.quickJava();
        Evidence evidence = new FaultRun(
                        spec,
                        folder,
                        isTraced ? FaultRun.tracing(java) : java,
                        isTraced ? FaultRun.tracing(java) : java,
                        new FaultRun.Progress() {})
                .run(new ProxyNetwork());
        assertThat(spec.coverage().checkWithRules(evidence)).as("%s", folder).allMatch(Verdict::valid);
        if (isTraced) {
            Verdict trace = new TraceCheck(Checkout.file("jepsen-tests/spec")).check(TraceCheck.traces(folder));
            assertThat(trace.problems()).as("%s", folder).isEmpty();
        }
    }
}
