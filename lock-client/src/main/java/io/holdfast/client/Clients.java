package io.holdfast.client;

import java.time.Duration;
import java.util.List;

/**
 * The open connections of a cluster that match a {@link Filter}.
 *
 * @param connections as many as were requested
 * @param totals for each protocol, all that match
 * @param gaps the members whose connections are missing or incomplete
 */
public record Clients(List<Connection> connections, List<Total> totals, List<Gap> gaps) {
    /** Copies the lists. */
    public Clients {
        connections = List.copyOf(connections);
        totals = List.copyOf(totals);
        gaps = List.copyOf(gaps);
    }

    /**
     * Selects connections. An empty text matches all.
     *
     * @param protocol as in {@link Origin}
     * @param principal as in {@link Origin}
     * @param contains a part of the address or of the name
     * @param lock a lock that the client holds or waits for. The numbers of locks then count only this one
     * @param node the id of a member
     */
    public record Filter(String protocol, String principal, String contains, String lock, String node) {
        /** Matches all connections. */
        public static final Filter ALL = new Filter("", "", "", "", "");
    }

    /** The order of connections. */
    public enum Order {
        /** The most requests a second first. */
        REQUESTS,
        /** The most locks first, held and awaited together. */
        LOCKS,
        /** By node, and then the oldest first. Only this order can have more than 1,000 connections. */
        NODE
    }

    /**
     * An open connection.
     *
     * @param node the member to which it leads
     * @param id its number at this node
     * @param origin its client
     * @param age the time since it was opened
     * @param holds the locks that its client holds. Several connections of one process can show the same locks
     * @param waits the locks for which its client waits
     * @param requests its requests since it was opened
     * @param requestsPerSecond its requests in the last 5 to 10 s, rounded
     */
    public record Connection(
            String node,
            long id,
            Origin origin,
            Duration age,
            int holds,
            int waits,
            long requests,
            int requestsPerSecond) {}

    /**
     * The connections of one protocol.
     *
     * @param protocol as in {@link Origin}
     * @param connections their number
     * @param requestsPerSecond their requests together
     */
    public record Total(String protocol, int connections, int requestsPerSecond) {}

    /**
     * A member whose connections are missing or incomplete.
     *
     * @param node its id
     * @param reason for people; continues a sentence that begins with the node
     */
    public record Gap(String node, String reason) {}

    /**
     * One kind of request that a member has refused as unsupported since its start.
     *
     * @param node the member
     * @param kind for people, such as {@code setACL}
     * @param count the number of such requests
     * @param origin the client that has sent the latest one
     * @param ago the time since the latest one
     */
    public record Unsupported(String node, String kind, long count, Origin origin, Duration ago) {}
}
