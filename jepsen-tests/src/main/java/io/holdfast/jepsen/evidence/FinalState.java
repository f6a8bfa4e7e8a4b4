package io.holdfast.jepsen.evidence;

import java.util.List;

/**
 * The state of the cluster after all faults were repaired and all leases of the clients were over.
 *
 * @param leaks locks that were still held or waited for
 * @param replicas the state of each node
 * @param before states during the run, at log indexes at which several nodes were seen
 * @param complaints nodes that ended by themselves, and errors in the logs
 * @param late one line for each time that a node did not catch up after a fault
 * @param members the members that each node reported during the run, in the order of time
 */
public record FinalState(
        List<String> leaks,
        List<NodeState> replicas,
        List<NodeState> before,
        List<String> complaints,
        List<String> late,
        List<SeenMembers> members) {
    /** Nothing is known. */
    public static final FinalState UNKNOWN =
            new FinalState(List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

    /** Copies the lists. */
    public FinalState {
        leaks = List.copyOf(leaks);
        replicas = List.copyOf(replicas);
        before = List.copyOf(before);
        complaints = List.copyOf(complaints);
        late = List.copyOf(late);
        members = List.copyOf(members);
    }

    /**
     * The members that a node reported.
     *
     * @param round the same number for nodes that were asked at the same time
     * @param node its name
     * @param appliedIndex the log index of its state
     * @param ids of the members, sorted
     */
    public record SeenMembers(int round, String node, long appliedIndex, List<String> ids) {}

    /**
     * The state of a node.
     *
     * @param node its name
     * @param appliedIndex the log index of the state
     * @param digest of the state
     */
    public record NodeState(String node, long appliedIndex, String digest) {}
}
