package io.holdfast.jepsen.sim.raft;

import java.util.ArrayList;
import java.util.List;

/** The log of one peer: a snapshot and the entries after it. */
final class RaftLog {
    private Snapshot base;
    private final List<LogEntry> entries;

    RaftLog() {
        this(Snapshot.NONE, new ArrayList<>());
    }

    private RaftLog(Snapshot base, List<LogEntry> entries) {
        this.base = base;
        this.entries = entries;
    }

    RaftLog copy() {
        return new RaftLog(base, new ArrayList<>(entries));
    }

    Snapshot base() {
        return base;
    }

    long lastIndex() {
        return base.index() + entries.size();
    }

    long lastTerm() {
        return entries.isEmpty() ? base.term() : entries.getLast().term();
    }

    /** Whether the log contains this entry, so that others may follow it. */
    boolean has(long index, long term) {
        return index <= lastIndex() && (index < base.index() || termOf(index) == term);
    }

    /** The term of the last entry in the snapshot, or of a later one. */
    long termOf(long index) {
        return index == base.index() ? base.term() : get(index).term();
    }

    /** An entry after the snapshot. */
    LogEntry get(long index) {
        return entries.get((int) (index - base.index() - 1));
    }

    /** All entries after an index, which is not before the snapshot. */
    List<LogEntry> after(long index) {
        return List.copyOf(entries.subList((int) (index - base.index()), entries.size()));
    }

    void add(LogEntry entry) {
        entries.add(entry);
    }

    /**
     * Adds the entries of a leader. Removes its own entries from the first difference on. Returns whether the log has
     * changed.
     */
    boolean merge(List<LogEntry> sent) {
        boolean hasChanged = false;
        for (LogEntry entry : sent) {
            if (entry.index() <= base.index()) {
                continue; // in the snapshot
            }
            if (entry.index() <= lastIndex() && termOf(entry.index()) != entry.term()) {
                cutAfter(entry.index() - 1);
            }
            if (entry.index() > lastIndex()) {
                entries.add(entry);
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    /** Removes all entries after an index. */
    void cutAfter(long index) {
        entries.subList((int) (index - base.index()), entries.size()).clear();
    }

    /** Replaces the entries that a snapshot contains. */
    void replaceBy(Snapshot snapshot) {
        if (snapshot.index() <= lastIndex() && termOf(snapshot.index()) == snapshot.term()) {
            entries.subList(0, (int) (snapshot.index() - base.index())).clear();
        } else {
            entries.clear();
        }
        base = snapshot;
    }

    /** The index of the last entry that is in both logs. */
    long commonWith(RaftLog other) {
        long index = Math.min(lastIndex(), other.lastIndex());
        long floor = Math.max(base.index(), other.base.index());
        while (index > floor && termOf(index) != other.termOf(index)) {
            index--;
        }
        return Math.max(index, base.index());
    }
}
