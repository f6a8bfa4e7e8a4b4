package io.holdfast.jepsen.sim.raft;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * What a leader knows about each peer, itself included: the next entry to send, the last entry that is on its disk, and
 * when it last answered.
 */
final class Followers {
    private final int leader;
    private final long[] next;
    private final long[] match;
    private final long[] answeredAt;

    Followers(int leader, int size) {
        this.leader = leader;
        this.next = new long[size];
        this.match = new long[size];
        this.answeredAt = new long[size];
    }

    /** A term starts. The leader assumes that all peers have its whole log. */
    void begin(long lastIndex, long nowNanos) {
        Arrays.fill(next, lastIndex + 1);
        Arrays.fill(match, 0);
        Arrays.fill(answeredAt, nowNanos);
    }

    long next(int peer) {
        return next[peer];
    }

    void continueAt(int peer, long index) {
        next[peer] = index;
    }

    void heard(int peer, long nowNanos) {
        answeredAt[peer] = nowNanos;
    }

    /** A peer has all entries up to an index on its disk. */
    void has(int peer, long upTo) {
        match[peer] = Math.max(match[peer], upTo);
        next[peer] = Math.max(next[peer], match[peer] + 1);
    }

    /** A peer does not have the entry before the next one, and may have those up to an index. */
    void lacks(int peer, long mayHave) {
        next[peer] = Math.max(match[peer] + 1, Math.min(next[peer], mayHave + 1));
    }

    /** {@return the index of the last entry that a majority has on disk} */
    long onMajority() {
        long[] sorted = match.clone();
        Arrays.sort(sorted);
        return sorted[(sorted.length - 1) / 2];
    }

    /** {@return whether a majority, including the leader, has answered since a time} */
    boolean haveAnsweredSince(long nanos) {
        long heard = IntStream.range(0, match.length)
                .filter(peer -> peer == leader || answeredAt[peer] >= nanos)
                .count();
        return 2 * heard > match.length;
    }

    /** {@return the other peer with the most entries on its disk} */
    int mostAdvanced() {
        int best = leader == 0 ? 1 : 0;
        for (int peer = 0; peer < match.length; peer++) {
            if (peer != leader && match[peer] > match[best]) {
                best = peer;
            }
        }
        return best;
    }
}
