package io.holdfast.statemachine.ratis.wire;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes what this node sends, confirms, applies and grants to a file, one JSON object a line.
 * {@code docs/contributors/proof.md} describes how the traces of a cluster are compared with the specification in
 * {@code jepsen-tests/spec/}.
 *
 * <p>The system property {@code holdfast.trace} contains the name of the file. Without it, nothing is written. Each
 * line is written before the node answers, so it survives the end of the process. Thread safe. All nodes in one process
 * share the file, so only a process with one node can be traced.
 */
public final class RaftTrace {
    private static final @Nullable RaftTrace TRACE = open(System.getProperty("holdfast.trace"));

    /**
     * The piece of a snapshot on which this thread works. Ratis reports the members that it takes on the same thread.
     */
    private static final ThreadLocal<InstallSnapshotRequestProto> PIECE = new ThreadLocal<>();

    private final ReentrantLock lock = new ReentrantLock();
    private final OutputStream file;

    private RaftTrace(OutputStream file) {
        this.file = file;
    }

    private static @Nullable RaftTrace open(@Nullable String name) {
        try {
            // Unlike a channel, this stream stays open if the writing thread is interrupted.
            return name == null ? null : new RaftTrace(new FileOutputStream(name, true));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the trace of this node", e);
        }
    }

    private void write(String event, String fields) {
        lock.lock();
        try {
            String line = "{\"at\":" + System.nanoTime() + ",\"event\":\"" + event + "\"," + fields + "}\n";
            file.write(line.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the trace of this node", e);
        } finally {
            lock.unlock();
        }
    }

    /** This node starts. */
    public static void started(String node) {
        if (TRACE != null) {
            TRACE.write("start", "\"node\":\"" + node + "\"");
        }
    }

    /**
     * This node is about to send entries as the leader. The trace contains the entry before them, and the last one of
     * each term.
     */
    static void sending(AppendEntriesRequestProto request) {
        if (TRACE == null) {
            return;
        }
        StringBuilder log = new StringBuilder(
                request.hasPreviousLog() ? position(request.getPreviousLog()) : position(TermIndex.INITIAL_VALUE));
        List<LogEntryProto> entries = request.getEntriesList();
        for (int i = 0; i < entries.size(); i++) {
            LogEntryProto entry = entries.get(i);
            if (i == entries.size() - 1 || entries.get(i + 1).getTerm() != entry.getTerm()) {
                log.append(',').append(position(entry.getTerm(), entry.getIndex()));
            }
        }
        TRACE.write(
                "send",
                "\"to\":\"" + name(request.getServerRequest().getReplyId()) + "\",\"term\":" + request.getLeaderTerm()
                        + ",\"log\":[" + log + "]");
    }

    /**
     * This node is about to answer a leader. If it confirms entries, the trace contains the last one, and the last one
     * that is on the disk.
     */
    static AppendEntriesReplyProto answering(
            RaftServer server, AppendEntriesRequestProto request, AppendEntriesReplyProto reply) throws IOException {
        int count = request.getEntriesCount();
        if (TRACE != null && count > 0 && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            LogEntryProto last = request.getEntries(count - 1);
            RaftLog log = log(server, request.getServerRequest());
            TermIndex onDisk = log.getTermIndex(log.getFlushIndex());
            TRACE.write(
                    "confirm",
                    "\"term\":" + request.getLeaderTerm() + ",\"entry\":" + position(last.getTerm(), last.getIndex())
                            + (onDisk == null ? "" : ",\"disk\":" + position(onDisk)));
        }
        return reply;
    }

    /** Lets this node work on a piece of a snapshot, and records what it is about to answer. */
    static InstallSnapshotReplyProto installing(
            InstallSnapshotRequestProto request, CheckedSupplier<InstallSnapshotReplyProto, IOException> install)
            throws IOException {
        InstallSnapshotReplyProto reply;
        PIECE.set(request);
        try {
            reply = install.get();
        } finally {
            PIECE.remove();
        }
        if (TRACE != null) {
            boolean isComplete = switch (reply.getResult()) {
                case SUCCESS -> request.getSnapshotChunk().getDone();
                case ALREADY_INSTALLED -> true;
                default -> false;
            };
            if (isComplete) {
                TRACE.write(
                        "install",
                        "\"term\":" + request.getLeaderTerm() + ",\"entry\":"
                                + position(request.getSnapshotChunk().getTermIndex()));
            }
        }
        return reply;
    }

    /** This node is about to answer a candidate. If it votes for it, the trace contains the last entries of both. */
    static RequestVoteReplyProto answering(
            RaftServer server, RequestVoteRequestProto request, RequestVoteReplyProto reply) throws IOException {
        if (TRACE != null && !request.getPreVote() && reply.getServerReply().getSuccess()) {
            TermIndex own = log(server, request.getServerRequest()).getLastEntryTermIndex();
            TRACE.write(
                    "vote",
                    "\"for\":\"" + name(request.getServerRequest().getRequestorId()) + "\",\"term\":"
                            + request.getCandidateTerm() + ",\"entry\":" + position(request.getCandidateLastEntry())
                            + (own == null ? "" : ",\"own\":" + position(own)));
        }
        return reply;
    }

    /**
     * This node has applied an entry, and is about to answer the clients. The trace contains the grants and ends of
     * holds.
     */
    public static void applied(TermIndex entry, long leaseTimeNanos, Applied applied) {
        if (TRACE != null) {
            String holds = applied.events().stream()
                    .map(RaftTrace::hold)
                    .filter(text -> !text.isEmpty())
                    .collect(Collectors.joining(","));
            TRACE.write(
                    "apply",
                    "\"entry\":" + position(entry) + ",\"leaseTime\":" + leaseTimeNanos + ",\"holds\":[" + holds + "]");
        }
    }

    private static String hold(Event event) {
        return switch (event) {
            case Event.Acquired it -> hold("grant", it.name(), it.token());
            case Event.Converted it -> hold("end", it.name(), it.before()) + "," + hold("grant", it.name(), it.token());
            case Event.HandedOff it -> hold("end", it.name(), it.before()) + "," + hold("grant", it.name(), it.token());
            case Event.HoldEnded it ->
                hold(
                        switch (it.how()) {
                            case EXPIRED -> "expire";
                            default -> "end";
                        },
                        it.name(),
                        it.token());
            default -> "";
        };
    }

    private static String hold(String what, LockName lock, FencingToken token) {
        // Names contain no control characters.
        String name = lock.value().replace("\\", "\\\\").replace("\"", "\\\"");
        return "[\"" + what + "\",\"" + name + "\"," + token.value() + "]";
    }

    /**
     * This node has applied an entry with the members of the cluster, or has taken them from a piece of a snapshot.
     * While they change, the trace contains the previous ones, too.
     */
    public static void applied(TermIndex entry, RaftConfigurationProto members) {
        if (TRACE == null) {
            return;
        }
        String lists =
                ",\"members\":" + names(members.getPeersList()) + ",\"previous\":" + names(members.getOldPeersList());
        InstallSnapshotRequestProto piece = PIECE.get();
        if (piece == null) {
            TRACE.write("members", "\"entry\":" + position(entry) + lists);
        } else {
            TRACE.write(
                    "take",
                    "\"term\":" + piece.getLeaderTerm() + ",\"entry\":"
                            + position(piece.getSnapshotChunk().getTermIndex()) + ",\"origin\":"
                            + piece.getLastRaftConfigurationLogEntryProto().getIndex() + lists);
        }
    }

    private static String names(List<RaftPeerProto> peers) {
        return peers.stream().map(peer -> '"' + name(peer.getId()) + '"').collect(Collectors.joining(",", "[", "]"));
    }

    private static RaftLog log(RaftServer server, RaftRpcRequestProto request) throws IOException {
        return server.getDivision(RaftGroupId.valueOf(request.getRaftGroupId().getId()))
                .getRaftLog();
    }

    private static String name(ByteString id) {
        return RaftPeerId.valueOf(id).toString();
    }

    private static String position(TermIndexProto entry) {
        return position(entry.getTerm(), entry.getIndex());
    }

    private static String position(TermIndex entry) {
        return position(entry.getTerm(), entry.getIndex());
    }

    private static String position(long term, long index) {
        return "[" + term + "," + index + "]";
    }
}
