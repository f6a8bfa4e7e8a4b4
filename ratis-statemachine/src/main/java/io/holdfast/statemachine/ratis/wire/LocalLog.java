package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.function.CheckedSupplier;

/** Gives the {@link ReplicationGate} access to the term, log and members of this node in Ratis. */
interface LocalLog {
    /**
     * Runs the work while the role of this node cannot change, nor its term unless it is a candidate. The work must not
     * wait for other threads.
     */
    <T> T withFixedTerm(CheckedSupplier<T, IOException> work) throws IOException;

    long term() throws IOException;

    boolean isFollower() throws IOException;

    long commitIndex() throws IOException;

    /** {@return log index of the newest list of members} */
    long membersIndex() throws IOException;

    /** {@return term of the entry at this log index; −1 if the log has none} */
    long termAt(long index) throws IOException;

    /** Changes the log and the members in memory, on this thread. The reply waits for the disk. */
    CompletableFuture<AppendEntriesReplyProto> beginAppend(AppendEntriesRequestProto request) throws IOException;

    /** Makes Ratis use the list of members in this entry of its log. */
    void useMembers(LogEntryProto entry) throws IOException;

    /**
     * Makes Ratis use the members of a snapshot that it has just installed. They replace each list of members with the
     * same or a higher log index. This method writes no file.
     */
    void useMembersOfSnapshot(LogEntryProto members) throws IOException;

    /**
     * Deletes the entries and lists of members from this index on. The result waits for the disk. A failure stops the
     * node.
     */
    CompletableFuture<?> truncate(long index) throws IOException;

    /** {@return the state of a running Ratis. The methods fail while it has not opened its log} */
    static LocalLog of(RaftServer server, RaftGroupId groupId) {
        return new LocalLog() {
            @Override
            public <T> T withFixedTerm(CheckedSupplier<T, IOException> work) throws IOException {
                // Ratis changes term, vote and role while it holds the monitor of this object. Only the thread of an
                // election raises the term without it.
                synchronized (server.getDivision(groupId)) {
                    return work.get();
                }
            }

            @Override
            public long term() throws IOException {
                return server.getDivision(groupId).getInfo().getCurrentTerm();
            }

            @Override
            public boolean isFollower() throws IOException {
                return server.getDivision(groupId).getInfo().isFollower();
            }

            @Override
            public long commitIndex() throws IOException {
                return server.getDivision(groupId).getRaftLog().getLastCommittedIndex();
            }

            @Override
            public long membersIndex() throws IOException {
                return server.getDivision(groupId).getRaftConf().getLogEntryIndex();
            }

            @Override
            public long termAt(long index) throws IOException {
                TermIndex entry = server.getDivision(groupId).getRaftLog().getTermIndex(index);
                return entry == null ? -1 : entry.getTerm();
            }

            @Override
            public CompletableFuture<AppendEntriesReplyProto> beginAppend(AppendEntriesRequestProto request)
                    throws IOException {
                return ((RaftServerAsynchronousProtocol) server.getDivision(groupId)).appendEntriesAsync(request);
            }

            @Override
            public void useMembers(LogEntryProto entry) throws IOException {
                changeMembers("setRaftConf", LogEntryProto.class, entry);
            }

            @Override
            public void useMembersOfSnapshot(LogEntryProto members) throws IOException {
                changeMembers("truncate", long.class, members.getIndex());
                useMembers(members);
                server.getDivision(groupId)
                        .getStateMachine()
                        .event()
                        .notifyConfigurationChanged(
                                members.getTerm(), members.getIndex(), members.getConfigurationEntry());
            }

            @Override
            public CompletableFuture<?> truncate(long index) throws IOException {
                changeMembers("truncate", long.class, index);
                RaftServer.Division node = server.getDivision(groupId);
                return node.getRaftLog().truncate(index).whenComplete((last, failure) -> {
                    // Ratis ignores most errors of a truncation. Only a successful one lowers the flush index.
                    if (failure != null || node.getRaftLog().getFlushIndex() >= index) {
                        Throwable cause = new IOException("truncation at log index " + index + " failed", failure);
                        node.getStateMachine().event().notifyLogFailed(cause, null);
                    }
                });
            }

            /** Calls a method of the class {@code ServerState}, for which Ratis has no API. */
            private void changeMembers(String name, Class<?> type, Object argument) throws IOException {
                RaftServer.Division node = server.getDivision(groupId);
                try {
                    Method getState = node.getClass().getDeclaredMethod("getState");
                    Method change = getState.getReturnType().getDeclaredMethod(name, type);
                    getState.setAccessible(true);
                    change.setAccessible(true);
                    change.invoke(getState.invoke(node), argument);
                } catch (ReflectiveOperationException e) {
                    throw new IOException("Ratis did not change its list of members", e);
                }
            }
        };
    }
}
