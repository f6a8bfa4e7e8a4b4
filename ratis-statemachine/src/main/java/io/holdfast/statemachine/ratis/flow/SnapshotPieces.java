package io.holdfast.statemachine.ratis.flow;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;

/**
 * Joins the small pieces that Ratis makes of a snapshot to requests of any size. Ratis itself has one size for all
 * followers, but accepts several parts of files in one request. For one thread.
 */
public final class SnapshotPieces {
    private final Iterator<InstallSnapshotRequestProto> small;
    private int requests;

    public SnapshotPieces(Iterable<InstallSnapshotRequestProto> small) {
        this.small = small.iterator();
    }

    public boolean hasNext() {
        return small.hasNext();
    }

    /** {@return the next request, which has at least this size unless it is the last one} */
    public InstallSnapshotRequestProto next(int bytes) {
        List<FileChunkProto> parts = new ArrayList<>();
        InstallSnapshotRequestProto last;
        long size = 0;
        do {
            last = small.next();
            parts.addAll(last.getSnapshotChunk().getFileChunksList());
            size += last.getSnapshotChunk().getSerializedSize();
        } while (size < bytes && small.hasNext());
        return last.toBuilder()
                .setSnapshotChunk(last.getSnapshotChunk().toBuilder()
                        .setRequestIndex(requests++)
                        .clearFileChunks()
                        .addAllFileChunks(parts))
                .build();
    }
}
