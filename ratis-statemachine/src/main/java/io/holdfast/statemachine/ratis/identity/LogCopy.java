package io.holdfast.statemachine.ratis.identity;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Remembers whether a joining node has copied enough of the log to take part in elections. Thread safe.
 *
 * <p>A partial copy can end in an old list of members that contains this node, from before it lost its disk. With that
 * list, it could elect a second leader. The copy is complete when it reaches the list that the cluster had when the
 * copy began. The node saves this state before it confirms that entry. Until then, it neither votes nor reports
 * members, and a restart treats it like a node without data. A complete copy is never deleted, because an election can
 * depend on it.
 *
 * <p>The node has also lost its term, so it would confirm entries for a deposed leader that still counts it as a
 * member. The term of the goal replaces the lost one: no leader of an earlier term gets an answer.
 */
public final class LogCopy {
    // Empty files. A node that began to join with version 0.4.0 or earlier has neither.
    private final Path begun;
    private final Path completed;

    private volatile boolean isPartial;
    private volatile boolean isComplete;
    private volatile TermIndex goal = TermIndex.INITIAL_VALUE;

    /** Reads the saved state. The log of a member is always complete. */
    public LogCopy(Path dataFolder, boolean isMember) {
        begun = dataFolder.resolve("copy-begun");
        completed = dataFolder.resolve("copy-completed");
        isComplete = isMember || Files.exists(completed);
        isPartial = !isComplete && !Files.notExists(begun);
    }

    /** {@return whether a copy has begun and is not complete} */
    public boolean isPartial() {
        return isPartial;
    }

    /** {@return whether this node may vote, even if its log does not list it as a member} */
    public boolean isComplete() {
        return isComplete;
    }

    /**
     * Must be called before an empty log is opened. The goal has the last term of the newest log in the cluster, and
     * the index of its list of members.
     */
    public synchronized void begin(TermIndex goal) throws IOException {
        isComplete = false;
        Files.deleteIfExists(completed);
        Folders.write(begun, new byte[0]);
        this.goal = goal;
        isPartial = true;
    }

    /** Refuses a leader that was deposed before the copy began. */
    public void checkLeader(long term) throws IOException {
        if (term < goal.getTerm()) {
            throw new IOException("A leader of term " + goal.getTerm() + " has replaced that of term " + term);
        }
    }

    /** Must be called before this node confirms the entries up to this one. */
    public synchronized void reach(TermIndex last) throws IOException {
        // A later leader can drop an uncommitted list. But its first entry follows all that were committed.
        if (isPartial && (last.getIndex() >= goal.getIndex() || last.getTerm() > goal.getTerm())) {
            Folders.write(completed, new byte[0]);
            isComplete = true;
            isPartial = false;
        }
    }

    /** Deletes the files, after this node has saved that it is a member. */
    public synchronized void end() throws IOException {
        Files.deleteIfExists(begun);
        Files.deleteIfExists(completed);
    }
}
