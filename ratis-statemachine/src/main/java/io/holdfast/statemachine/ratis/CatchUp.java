package io.holdfast.statemachine.ratis;

import io.holdfast.core.command.Command;
import io.holdfast.statemachine.codec.EntryCodec;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether the state of this node has been current since its start. Until then it is that of a snapshot or of a
 * part of the log, and can lack what the cluster has long committed (invariant I9). Thread safe.
 */
public final class CatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

    private static final long UNKNOWN = -1;

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final Supplier<Optional<ClusterProgress>> progress;

    // The first commit index that a leader has reported. A busy follower never reaches the latest one.
    private volatile long target = UNKNOWN;
    private volatile boolean isComplete;

    CatchUp(RaftServer server, RaftGroupId groupId, Supplier<Optional<ClusterProgress>> progress) {
        this.server = server;
        this.groupId = groupId;
        this.progress = progress;
    }

    /** {@return whether this node has applied all entries that were committed before its start} */
    public boolean isComplete() {
        if (!isComplete && progress.get().filter(this::isReached).isPresent()) {
            isComplete = true;
        }
        return isComplete;
    }

    private boolean isReached(ClusterProgress heard) {
        if (target == UNKNOWN) {
            target = heard.commitIndex();
        }
        try {
            RaftServer.Division division = server.getDivision(groupId);
            TermIndex applied = division.getStateMachine().getLastAppliedTermIndex();
            // A new leader reports too low a commit index until the first entry of its term is committed.
            return applied.getIndex() >= target
                    && applied.getTerm() == division.getInfo().getCurrentTerm();
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return false;
        }
    }

    /**
     * {@return the log index of the last entry on this node, also if only a snapshot has it; empty if there is none}
     */
    public OptionalLong lastIndex() {
        try {
            long last = server.getDivision(groupId).getRaftLog().getNextIndex() - 1;
            return last < 0 ? OptionalLong.empty() : OptionalLong.of(last);
        } catch (IOException e) {
            LOG.debug("Raft is closed, or has not opened the log yet", e);
            return OptionalLong.empty();
        }
    }

    /**
     * Searches the log entries that this node has but has not applied. This can take seconds.
     *
     * @param wanted recognizes a command
     * @return whether an entry contains such a command
     * @throws IOException if the log cannot be read, or has changed meanwhile
     */
    public boolean hasUnapplied(Predicate<Command> wanted) throws IOException {
        RaftServer.Division division = server.getDivision(groupId);
        RaftLog log = division.getRaftLog();
        for (long index = division.getInfo().getLastAppliedIndex() + 1; index < log.getNextIndex(); index++) {
            LogEntryProto logged = log.get(index);
            if (logged == null) {
                throw new IOException("log entry " + index + " was deleted");
            }
            if (logged.hasStateMachineLogEntry()
                    && EntryCodec.decode(logged.getStateMachineLogEntry()
                                    .getLogData()
                                    .asReadOnlyByteBuffer())
                            .commands()
                            .stream()
                            .anyMatch(wanted)) {
                return true;
            }
        }
        return false;
    }
}
