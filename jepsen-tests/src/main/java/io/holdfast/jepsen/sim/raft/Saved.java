package io.holdfast.jepsen.sim.raft;

import io.holdfast.jepsen.sim.world.SeededRandom;

/**
 * The Raft state that a simulated node has on its disk.
 *
 * @param term the latest term that it knows
 * @param votedFor its vote in that term, or {@link RaftPeer#NOBODY}
 * @param log a copy of its log, which does not change
 */
record Saved(long term, int votedFor, RaftLog log) {
    /** An empty disk. */
    static final Saved NOTHING = new Saved(0, RaftPeer.NOBODY, new RaftLog());

    /**
     * The disk after a crash during the write: the new term and vote, which are written first, and some of the new log
     * entries.
     */
    Saved partlyWrittenOver(Saved before, SeededRandom random) {
        RaftLog found = log.copy();
        found.cutAfter(random.between(log.commonWith(before.log), log.lastIndex()));
        return new Saved(term, votedFor, found);
    }
}
