package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.flow.AppendSequence;
import io.holdfast.statemachine.ratis.flow.LinkMeter;
import io.holdfast.statemachine.ratis.flow.RequestSize;
import io.holdfast.statemachine.ratis.flow.SnapshotPieces;
import io.holdfast.statemachine.ratis.flow.Transfer;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a snapshot to one follower, piece by piece, on the thread of its {@link PeerAppender}. */
final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    private static final Duration PAUSE = Duration.ofMillis(100);

    /** How often a piece is sent again before the whole transfer is given up. */
    private static final int MAX_PIECE_RETRIES = 20;

    private final PeerAppender appender;
    private final AppendSequence<?> sequence;
    private final RequestSize size;
    private final LinkMeter meter;

    /** Whether the follower has sent a progress note for the present piece. */
    private boolean arrivesSlowly;

    SnapshotSender(PeerAppender appender, AppendSequence<?> sequence, RequestSize size, LinkMeter meter) {
        this.appender = appender;
        this.sequence = sequence;
        this.size = size;
        this.meter = meter;
    }

    /** Returns when the follower has the snapshot, or this node no longer leads. No entries may be under way. */
    void send(SnapshotInfo snapshot) throws IOException, InterruptedException {
        long snapshotIndex = snapshot.getTermIndex().getIndex();
        SnapshotPieces pieces = new SnapshotPieces(
                appender.newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot));
        try {
            while (pieces.hasNext()) {
                int bytes = size.bytes();
                InstallSnapshotRequestProto request = pieces.next(bytes);
                if (!appender.isRunning()) {
                    return; // Ratis puts the present term into each piece, also if this node no longer leads in it
                }
                InstallSnapshotReplyProto reply = sendPiece(request, pieces.hasNext() ? bytes : 0);
                AppendSequence.PieceReply meaning;
                switch (reply.getResult()) {
                    case SUCCESS -> meaning = AppendSequence.PieceReply.STORED;
                    case ALREADY_INSTALLED -> meaning = AppendSequence.PieceReply.NOT_NEEDED;
                    case NOT_LEADER -> {
                        if (!appender.onFollowerTerm(reply.getTerm())) {
                            Thread.sleep(PAUSE);
                        }
                        return;
                    }
                    default -> throw new IOException("unexpected reply " + reply.getResult() + " to a snapshot");
                }
                if (sequence.pieceAnswered(meaning, request.getSnapshotChunk().getDone(), snapshotIndex)) {
                    return;
                }
            }
        } catch (IllegalStateException e) {
            throw new IOException("a file of the snapshot cannot be read", e);
        }
    }

    /** Sends a piece until it is answered. The follower recognizes a piece that it has stored already. */
    private InstallSnapshotReplyProto sendPiece(InstallSnapshotRequestProto piece, int reachedLimit)
            throws IOException, InterruptedException {
        for (int failures = 0; ; ) {
            long sentNanos = System.nanoTime();
            arrivesSlowly = false;
            try {
                appender.getFollower().updateLastRpcSendTime(false);
                InstallSnapshotReplyProto reply = appender.port().installSnapshot(piece, this::progressed);
                appender.heard();
                long now = System.nanoTime();
                Transfer transfer =
                        new Transfer(piece.getSerializedSize(), reachedLimit, now - sentNanos, arrivesSlowly);
                size.answered(transfer, appender.roundTripNanos());
                meter.answered(transfer, now);
                return reply;
            } catch (IOException e) {
                if (e instanceof SocketTimeoutException) {
                    meter.timedOut(System.nanoTime() - sentNanos, System.nanoTime());
                    size.reset();
                }
                boolean isBusy = e instanceof RefusedException refused && refused.isBusy();
                failures += isBusy ? 0 : 1;
                if ((e instanceof RefusedException && !isBusy)
                        || failures > MAX_PIECE_RETRIES
                        || !appender.isRunning()) {
                    throw e;
                }
                LOG.debug("{} did not answer a piece of a snapshot", appender.getFollowerId(), e);
                Thread.sleep(PAUSE);
                if (!appender.isRunning()) {
                    throw e; // a former leader must not send further pieces
                }
            }
        }
    }

    private void progressed() {
        arrivesSlowly = true;
        appender.bytesArrive();
    }
}
