package io.holdfast.statemachine.ratis.folder;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.Changes;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.SegmentBytes.LogRecord;
import io.holdfast.statemachine.snapshot.LoadedTable;
import io.holdfast.statemachine.snapshot.PinnedState;
import io.holdfast.statemachine.snapshot.SnapshotChanges;
import io.holdfast.statemachine.snapshot.StateFacts;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Builds the state of a stopped node from its snapshot and its log, without Raft and without a change to its folder.
 *
 * <p>The last entries of a log need not be committed. They are applied like the others: a restore from this state
 * starts a new cluster, in which they are simply requests that took effect.
 */
public final class LogReplay {
    /** Stands for the end of the log. */
    public static final long END = Long.MAX_VALUE;

    /** Stands for the end of the log, or for the entry before the first one that is damaged or cannot be applied. */
    public static final long LAST_USABLE = Long.MAX_VALUE - 1;

    private final long upTo;
    private final LoadedTable loaded;

    // The last entry that was read, and the term of the last one that was applied.
    private long index;
    private long appliedTerm;

    private LogReplay(long upTo, LoadedTable loaded) {
        this.upTo = upTo;
        this.loaded = loaded;
        this.index = loaded.checkpoint().isPresent() ? loaded.index() : -1;
        this.appliedTerm = loaded.term();
    }

    /** The log cannot be replayed as far as it was asked. The message says why, and what is possible. */
    public static class IncompleteException extends IOException {
        private static final long serialVersionUID = 1L;

        private final transient OptionalLong lastUsable;

        IncompleteException(String message) {
            this(message, OptionalLong.empty());
        }

        IncompleteException(String message, OptionalLong lastUsable) {
            super(message);
            this.lastUsable = lastUsable;
        }
    }

    /** The folder is intact, but has neither a snapshot nor a log entry with commands. */
    public static final class NoStateException extends IncompleteException {
        private static final long serialVersionUID = 1L;

        NoStateException() {
            super("there is no state: no log entry with commands was found");
        }
    }

    /**
     * Replays the log and saves the result as a checkpoint.
     *
     * @param config the configuration of the node, which must not run
     * @param upTo the log index of the last entry to apply, {@link #END} or {@link #LAST_USABLE}
     * @param work an empty folder for the checkpoint, which the caller deletes
     * @return the checkpoint
     * @throws IncompleteException if an entry up to that index is missing, damaged or cannot be applied
     * @throws IOException if the snapshot is damaged, or a file cannot be read or written
     */
    public static PinnedState run(RaftNodeConfig config, long upTo, Path work) throws IOException {
        if (upTo == LAST_USABLE) {
            try {
                return run(config, END, Files.createDirectory(work.resolve("whole")));
            } catch (IncompleteException e) {
                // Replay again from the start, up to the last usable entry. The state of the first replay cannot be
                // used, because the entry that failed can have changed a part of it.
                long last = e.lastUsable.orElseThrow(() -> e);
                try {
                    return run(config, last, Files.createDirectory(work.resolve("usable")));
                } catch (NoStateException _) {
                    throw e; // all entries with commands are at or after the damage, so report the damage
                }
            }
        }
        try (StateStore store = new StateStore(work, config.cluster(), Limits.DEFAULT, config.keyspaces())) {
            return replay(config, upTo, store).save(store);
        }
    }

    private static LogReplay replay(RaftNodeConfig config, long upTo, StateStore store) throws IOException {
        GroupFolder group = PendingData.of(config).present();
        store.copyFrom(group.root(), upTo);
        LogReplay replay = new LogReplay(upTo, store.load());
        replay.read(SegmentFile.in(group.current()));
        return replay;
    }

    private void read(List<SegmentFile> files) throws IOException {
        for (SegmentFile file : files) {
            if (index < upTo && (file.isOpen() || file.end() > index)) {
                read(file);
            }
        }
        if (upTo != END && index < upTo) {
            throw new IncompleteException("the log " + (index < 0 ? "is empty" : "has no entry after " + index)
                    + ", or a later snapshot has replaced it");
        }
    }

    private void read(SegmentFile file) throws IOException {
        if (file.start() > index + 1) {
            throw new IncompleteException(
                    "the log entries " + (index + 1) + " to " + (file.start() - 1) + " are missing, and no snapshot"
                            + (upTo == END ? "" : " up to log index " + upTo) + " contains them");
        }
        SegmentBytes bytes = LogCheck.read(file);
        if (file.isOpen() && bytes.isUnused()) {
            return;
        }
        int position = SegmentBytes.headerLength();
        for (Optional<LogRecord> next = bytes.recordAt(position);
                next.isPresent() && next.get().index() <= index + 1 && index < upTo;
                next = bytes.recordAt(position)) {
            if (next.get().index() > index) {
                apply(bytes.entryOf(next.get()));
            }
            position = next.get().end();
        }
        boolean isWhole = file.isOpen()
                ? bytes.written() <= position
                        || TornTail.damage(bytes, position, index).isEmpty()
                : index == file.end();
        if (index < upTo && !isWhole) {
            throw stopsHere("is damaged, at byte " + position + " of " + file.path());
        }
    }

    private void apply(LogEntryProto logged) throws IncompleteException {
        if (logged.hasStateMachineLogEntry()) {
            try {
                Entry entry = EntryCodec.decode(
                        logged.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
                var unused = loaded.table()
                        .apply(
                                new Position(logged.getIndex(), entry.leaseTimeNanos(), entry.wallTimeMillis()),
                                entry.commands());
            } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
                throw stopsHere("cannot be applied (" + e + ")");
            }
            appliedTerm = logged.getTerm();
        }
        index = logged.getIndex();
    }

    private IncompleteException stopsHere(String problem) {
        return new IncompleteException(
                "log entry " + (index + 1) + " " + problem + "; the last usable log index is " + index,
                OptionalLong.of(index));
    }

    private PinnedState save(StateStore store) throws IOException {
        LockTable table = loaded.table();
        Changes changes = table.takeChanges();
        if (table.appliedIndex() != loaded.index()) {
            var unused = store.save(new SnapshotChanges(changes, appliedTerm, loaded.generation()));
        }
        StateStore.Pin pin = store.pinNewest().orElseThrow(NoStateException::new);
        return new PinnedState(pin, StateFacts.of(table, changes.store()));
    }
}
