package io.holdfast.statemachine.ratis;

import io.holdfast.core.command.Command;
import io.holdfast.statemachine.codec.EntryCodec;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Examines the log of a node that has no leader, and so cannot apply all of it. Thread safe. */
public final class LogSearch {
    private static final Logger LOG = LoggerFactory.getLogger(LogSearch.class);

    private final RaftServer server;
    private final RaftGroupId groupId;

    LogSearch(RaftServer server, RaftGroupId groupId) {
        this.server = server;
        this.groupId = groupId;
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
