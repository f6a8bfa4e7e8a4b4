package io.holdfast.server.api;

import io.holdfast.server.routing.LeaderPath;
import java.time.Duration;

/**
 * Limits of the API server.
 *
 * @param maxRequestBytes maximum size of a request
 * @param maxConnections maximum number of connections; more are closed at once
 * @param maxCallsPerConnection maximum number of simultaneous calls on one connection; more wait at the client
 * @param leaderWait how long a request waits for the election of a leader before it is refused
 * @param forwardTimeout how long a forwarded request can take, in addition to its wait time
 * @param maxPageSize maximum number of locks or sessions in one answer
 * @param maxWaiters maximum number of waiting requests in one answer
 */
public record GrpcConfig(
        int maxRequestBytes,
        int maxConnections,
        int maxCallsPerConnection,
        Duration leaderWait,
        Duration forwardTimeout,
        int maxPageSize,
        int maxWaiters) {
    /** {@return the limits that concern the way to the leader} */
    public LeaderPath.Settings toLeader() {
        return new LeaderPath.Settings(leaderWait, forwardTimeout, maxCallsPerConnection);
    }
}
