package io.holdfast.jepsen.network;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The hosts of a run and the paths between them. A change takes effect before its method returns. Thread safe. */
public interface Network extends Hosts, AutoCloseable {
    /** Changes the conditions on a path, for present and later connections. */
    default void set(NetworkPath path, PathConditions conditions) {
        throw new UnsupportedOperationException("this network cannot be disturbed");
    }

    /**
     * Changes what happens to the replies that one node sends to another from its Raft port, for present and later
     * connections.
     */
    default void set(NetworkPath path, ReplyFaults faults) {
        throw new UnsupportedOperationException("this network cannot disturb replies");
    }

    /** Starts or ends to keep copies of the requests that nodes send to Raft ports. {@link #clear} does not end it. */
    default void copyRequests(Optional<RequestCopies> copies) {
        throw new UnsupportedOperationException("this network cannot copy requests");
    }

    /**
     * Makes the Raft address of one node lead to another Raft port, for one sender, as after a stale DNS entry. The
     * conditions on the path do not apply to these connections.
     *
     * @param path from the sender to the node that it wants to reach
     * @param to where its connections lead; empty for the right node
     */
    default void cross(NetworkPath path, Optional<NodeAddress> to) {
        throw new UnsupportedOperationException("this network cannot cross addresses");
    }

    /** Filters present and later connections of one host to the client port of a node. Its other ports stay open. */
    default void filterClientPort(NetworkPath path, PortFilter filter) {
        throw new UnsupportedOperationException("this network cannot filter single ports");
    }

    /** Breaks the connections between two hosts; both ends notice it. */
    default void reset(NetworkPath path) {
        throw new UnsupportedOperationException("this network cannot break connections");
    }

    /**
     * Ends the connections between two hosts at the end that accepted them. For the end that opened them they stay open
     * and silent.
     */
    default void lose(NetworkPath path) {
        throw new UnsupportedOperationException("this network cannot lose connections");
    }

    /**
     * Discards everything that is sent on the present connections between two hosts, without closing them. New
     * connections work.
     */
    default void silence(NetworkPath path) {
        throw new UnsupportedOperationException("this network cannot make connections silent");
    }

    /** {@return how many pieces of data or connections a fault has met on a path so far} */
    default long disturbed(NetworkPath path) {
        return 0;
    }

    /** Removes all disturbances. */
    default void clear() {}

    /** Removes everything that was created for the network. */
    @Override
    default void close() {}

    /** {@return the paths between two groups of hosts, in both directions} */
    static List<NetworkPath> between(List<String> some, List<String> others) {
        return some.stream()
                .flatMap(one -> others.stream().map(other -> new NetworkPath(one, other)))
                .flatMap(path -> Stream.of(path, path.back()))
                .toList();
    }
}
