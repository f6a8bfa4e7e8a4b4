package io.holdfast.jepsen.sim.raft;

/**
 * Timeouts and options of a Raft group.
 *
 * @param electionMinNanos the shortest time without a leader after which a peer starts an election
 * @param electionMaxNanos the longest such time
 * @param hasPreVote whether a peer first asks if it would be elected, as Ratis does; without this, a peer that was cut
 *     off replaces the leader when it returns
 * @param stepsDown whether a leader steps down if no majority answers during the longest election timeout; Ratis does
 *     not do so while its log is busy
 */
public record RaftTimes(long electionMinNanos, long electionMaxNanos, boolean hasPreVote, boolean stepsDown) {
    long heartbeatNanos() {
        return electionMinNanos / 2;
    }
}
