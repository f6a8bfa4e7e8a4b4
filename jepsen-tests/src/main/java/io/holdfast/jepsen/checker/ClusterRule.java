package io.holdfast.jepsen.checker;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState.NodeState;
import io.holdfast.jepsen.health.HealthRecord.Diagnosis;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * A rule whose violations are already in the evidence and only have to be listed.
 *
 * @param name of the rule
 * @param count how many items were checked
 * @param problems the violations, one line each
 */
record ClusterRule(String name, ToIntFunction<Evidence> count, Function<Evidence, List<String>> problems)
        implements Checker {
    /** When all clients have stopped and their leases are over, no lock is held or waited for. */
    static final Checker NO_LEAKS = new ClusterRule(
            "no-leaks", ClusterRule::locks, evidence -> evidence.after().leaks());

    /** Nodes at the same log index have the same state, and at the end all nodes are at the same index. */
    static final Checker ONE_STATE = new ClusterRule(
            "one-state",
            evidence -> byIndex(evidence).size() + evidence.after().replicas().size(),
            ClusterRule::differences);

    /**
     * After a fault, each node follows a leader again and catches up with its log within 30 seconds. A node that
     * applies a quarter of its backlog in each 30 seconds gets up to two minutes. A node also catches up behind a
     * narrow link, unless another fault is present.
     */
    static final Checker CATCH_UP =
            new ClusterRule("catch-up", evidence -> evidence.after().replicas().size(), ClusterRule::late);

    /** No node ends by itself or logs an error, unless its disk was faulty. */
    static final Checker SOUND_NODES = new ClusterRule(
            "sound-nodes", evidence -> evidence.after().replicas().size(), ClusterRule::complaints);

    /** Nobody without permission is served, and a ready node has the permissions from before its start. */
    static final Checker PERMISSIONS = seenIn(
            "permissions",
            evidence -> evidence.faults().stream().filter(fault -> Nemeses.checksPermissions(fault.nemesis())));

    /** A store refuses new locks before its nodes run out of memory, and continues to renew, release and read. */
    static final Checker BOUNDED_STORE = seenBy("bounded-store", Nemeses.FULL_STORE);

    /** After each change of the members, each member grants a lock and answers a read. */
    static final Checker MEMBER_CHANGES = seenBy("member-changes", Nemeses.RESIZE);

    /** After a power failure, a node has its log and starts by itself. */
    static final Checker KEPT_DATA = seenIn(
            "kept-data",
            evidence ->
                    evidence.faults().stream().filter(fault -> fault.nemesis().startsWith(Nemeses.POWER)));

    /** {@code holdfast doctor} exits with 0 in a healthy cluster, and not while a node cannot serve. */
    static final Checker DOCTOR =
            new ClusterRule("doctor", evidence -> evidence.health().diagnoses().size(), ClusterRule::wrongDiagnoses);

    /** A noisy neighbour harms no quiet client. These never change their node, so another fault excuses any harm. */
    static final Checker QUIET_CLIENTS = seenIn(
            "quiet-clients",
            evidence -> evidence.faults().stream()
                    .filter(fault -> fault.nemesis().equals(Nemeses.NEIGHBOUR) && isAlone(fault, evidence)));

    /** Each fault took effect. A run whose faults disturbed nobody proves nothing. */
    static final Checker FAULTS_TOOK_EFFECT =
            new ClusterRule("faults-took-effect", evidence -> evidence.faults().size(), ClusterRule::withoutEffect);

    /** A node logs this as an error when it is removed, which the nemesis {@code resize} does on purpose. */
    private static final String REMOVED = "This node was removed from cluster";

    @Override
    public Verdict check(Evidence evidence) {
        return new Verdict(name, count.applyAsInt(evidence), problems.apply(evidence));
    }

    /** {@return a rule that one nemesis checks while its fault is present} */
    private static Checker seenBy(String name, String nemesis) {
        return seenIn(
                name,
                evidence -> evidence.faults().stream()
                        .filter(fault -> fault.nemesis().equals(nemesis)));
    }

    private static Checker seenIn(String name, Function<Evidence, Stream<InjectedFault>> faults) {
        return new ClusterRule(
                name,
                evidence -> (int) faults.apply(evidence).count(),
                evidence -> faults.apply(evidence)
                        .flatMap(fault -> fault.violations().stream())
                        .toList());
    }

    private static List<String> late(Evidence evidence) {
        return Stream.concat(
                        evidence.after().late().stream(),
                        evidence.faults().stream()
                                .filter(fault ->
                                        fault.nemesis().equals(Nemeses.NARROW_LINK) && isAlone(fault, evidence))
                                .flatMap(fault -> fault.violations().stream()))
                .toList();
    }

    private static int locks(Evidence evidence) {
        return evidence.after().replicas().isEmpty()
                ? 0
                : (int) evidence.history().operations().stream()
                        .map(Operation::lock)
                        .distinct()
                        .count();
    }

    private static Map<Long, List<NodeState>> byIndex(Evidence evidence) {
        return evidence.after().before().stream().collect(groupingBy(NodeState::appliedIndex, TreeMap::new, toList()));
    }

    private static List<String> differences(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        byIndex(evidence).values().stream()
                .filter(replicas -> !areEqual(replicas))
                .forEach(replicas -> problems.add(text(replicas)));
        List<NodeState> last = evidence.after().replicas();
        if (!areEqual(last)
                || last.stream().anyMatch(replica -> replica.digest().isEmpty())) {
            problems.add("at the end: " + text(last));
        }
        return problems;
    }

    private static boolean areEqual(List<NodeState> replicas) {
        return replicas.stream()
                        .map(replica -> replica.appliedIndex() + " " + replica.digest())
                        .distinct()
                        .count()
                <= 1;
    }

    private static String text(List<NodeState> replicas) {
        return replicas.stream().map(NodeState::toString).collect(joining("; "));
    }

    private static List<String> complaints(Evidence evidence) {
        boolean hadBadDisk =
                evidence.faults().stream().anyMatch(fault -> fault.nemesis().startsWith(Nemeses.DISK));
        boolean wasResized =
                evidence.faults().stream().anyMatch(fault -> fault.nemesis().equals(Nemeses.RESIZE));
        return hadBadDisk
                ? List.of()
                : evidence.after().complaints().stream()
                        .filter(complaint -> !(wasResized && complaint.contains(REMOVED)))
                        .toList();
    }

    private static List<String> wrongDiagnoses(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        for (Diagnosis it : evidence.health().diagnoses()) {
            if (it.fault().isEmpty() && it.exitCode() != 0) {
                problems.add("doctor exited with " + it.exitCode() + " after all faults were repaired: "
                        + it.output()
                                .lines()
                                .filter(line -> !line.startsWith("ok ") && !line.startsWith("WARNING: "))
                                .map(String::strip)
                                .collect(joining(" | ")));
            } else if (!it.fault().isEmpty() && it.exitCode() == 0 && wasStillPresent(it, evidence)) {
                problems.add("doctor exited with 0 during this fault: " + it.fault());
            }
        }
        return problems;
    }

    /** Some nemeses repair the faults of all others. */
    private static boolean wasStillPresent(Diagnosis diagnosis, Evidence evidence) {
        return evidence.faults().stream()
                .anyMatch(
                        fault -> fault.overlaps(diagnosis.atNanos(), diagnosis.atNanos()) && isAlone(fault, evidence));
    }

    static boolean isAlone(InjectedFault fault, Evidence evidence) {
        return evidence.faults().stream().noneMatch(other -> !other.equals(fault) && other.overlaps(fault));
    }

    /** Another fault at the same time may have hidden this one: nobody notices that a dead node is cut off. */
    private static List<String> withoutEffect(Evidence evidence) {
        return evidence.faults().stream()
                .filter(fault -> fault.effect().isEmpty() && isAlone(fault, evidence))
                .map(fault -> fault.what() + ": nothing shows that it took effect")
                .toList();
    }
}
