package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.EmptyRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.RevisionsRecord;
import io.holdfast.etcd.v1.WatchCreateRequest;
import io.holdfast.etcd.v1.WatchRequest;
import io.holdfast.etcd.v1.WatchResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Serves {@code Watch}: many watches on one stream. Each response contains the events of one revision, and its header
 * has that revision, because some clients resume after the revision in the header.
 */
final class WatchStream implements EtcdCall.Handler {
    /** The id in a response that is for no single watch. */
    private static final long NO_WATCH = -1;

    private static final String DENIED = "rpc error: code = PermissionDenied desc = " + EtcdError.DENIED.text();

    /** More often than in etcd, because the history is shorter. */
    private static final int PROGRESS_SECONDS = 10;

    // The pause doubles, because a watch can start in the far future.
    private static final int MIN_PROGRESS_RETRY_MILLIS = 10;
    private static final int MAX_PROGRESS_RETRY_MILLIS = 1_000;

    private final EtcdCall call;
    private final Map<Long, KeyWatch> watches = new LinkedHashMap<>();

    /** The watches that have asked for regular reports of their progress. */
    private final Set<Long> reporting = new LinkedHashSet<>();

    /** Requests are answered in their order, so those behind a command wait here. */
    private final Deque<Arrived> waiting = new ArrayDeque<>();

    private boolean isBusy;
    private boolean hasProgressTimer;
    private long nextId;

    /** The revision that the next answer to a progress request must reach; 0 if none is due. */
    private long progressWanted;

    /**
     * A request, and the revision of this node when it arrived. A watch without a start revision begins after that one,
     * because many programs start a watch and then write without waiting for its confirmation.
     */
    private record Arrived(WatchRequest request, long revision) {}

    WatchStream(EtcdCall call) {
        this.call = call;
        call.whenClosed(() -> watches.values().forEach(KeyWatch::close));
    }

    @Override
    public void onRequest(Message request) {
        call.count(EtcdCall.MESSAGE_BYTES + request.getSerializedSize());
        waiting.add(
                new Arrived((WatchRequest) request, call.connection().cluster().localRevision()));
        serveWaiting();
    }

    private void serveWaiting() {
        while (!isBusy && !waiting.isEmpty() && !call.isClosed()) {
            Arrived next = waiting.remove();
            WatchRequest request = next.request();
            call.count(-(EtcdCall.MESSAGE_BYTES + request.getSerializedSize()));
            switch (request.getRequestCase()) {
                case CREATE_REQUEST -> askLeader(now -> create(request.getCreateRequest(), next.revision(), now));
                case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId(), WatchResponse.newBuilder());
                case PROGRESS_REQUEST -> askLeader(now -> wantProgress(now.getCurrent()));
                case REQUEST_NOT_SET -> {} // etcd ignores it too
            }
        }
    }

    /** This node can be behind, so the leader tells how far the history goes. The limit of requests delays this. */
    private void askLeader(Consumer<RevisionsRecord> then) {
        isBusy = true;
        call.submitUntilAccepted(
                EtcdCommand.newBuilder().setRevisions(EmptyRequest.getDefaultInstance()),
                reply -> call.runIfOpen(() -> {
                    isBusy = false;
                    then.accept(EtcdCall.parse(RevisionsRecord.parser(), reply.getResponse()));
                    serveWaiting();
                }));
    }

    private void create(WatchCreateRequest request, long revision, RevisionsRecord kept) {
        KeyRange range = KeyRange.of(
                request.getKey().isEmpty() ? KeyRange.bytes("\0") : request.getKey(), request.getRangeEnd());
        WatchResponse.Builder created = WatchResponse.newBuilder().setCreated(true);
        String refusal = refusal(range, request.getWatchId());
        if (!refusal.isEmpty()) {
            send(revision, created.setWatchId(NO_WATCH).setCanceled(true).setCancelReason(refusal));
            return;
        }
        // This ends the whole stream, because no library repeats a watch that was cancelled.
        call.makeRoomToWait(KeyWatch.bytes(range));
        long id = request.getWatchId() != 0 ? request.getWatchId() : unusedId();
        send(revision, created.setWatchId(id));
        long from = request.getStartRevision() != 0 ? request.getStartRevision() : revision + 1;
        long oldest = Math.max(1, kept.getCompacted());
        // As in etcd, no watch can start before a client's compaction. Otherwise the watch checks what it has missed.
        boolean isCompactedByClient = oldest > kept.getDropped() + 1;
        if (request.getStartRevision() != 0 && from < (isCompactedByClient ? oldest : 1)) {
            send(revision, compacted(oldest).setWatchId(id));
        } else if (!call.isClosed()) {
            start(id, range, from, request);
        }
    }

    private String refusal(KeyRange range, long id) {
        if (!call.checkRead(range)) {
            return DENIED;
        }
        if (range.isEmpty()) {
            return "mvcc: watcher range is empty";
        }
        if (id != 0 && watches.containsKey(id)) {
            return "mvcc: duplicate watch ID provided on the WatchStream";
        }
        return "";
    }

    private long unusedId() {
        while (watches.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    private void start(long id, KeyRange range, long from, WatchCreateRequest request) {
        EventBytes shared = call.connection().watches().eventBytes;
        EventBytes.View view = new EventBytes.View(
                !request.getFiltersList().contains(WatchCreateRequest.Filter.NOPUT),
                !request.getFiltersList().contains(WatchCreateRequest.Filter.NODELETE),
                request.getPrevKv());
        watches.put(
                id,
                new KeyWatch(
                        call,
                        range,
                        from,
                        (revision, events) -> sendEvents(id, range, revision, shared.of(events, view)),
                        oldest -> cancel(id, compacted(oldest))));
        if (request.getProgressNotify()) {
            reporting.add(id);
            if (!hasProgressTimer) {
                hasProgressTimer = true;
                call.every(PROGRESS_SECONDS, this::reportProgress);
            }
        }
    }

    private void sendEvents(long id, KeyRange range, long revision, ByteString events) {
        if (!call.checkRead(range)) {
            cancel(id, WatchResponse.newBuilder().setCancelReason(DENIED));
        } else if (!events.isEmpty()) {
            call.send(
                    revision,
                    WatchResponse.newBuilder()
                            .setWatchId(id)
                            .build()
                            .toByteString()
                            .concat(events));
        }
    }

    private static WatchResponse.Builder compacted(long oldest) {
        return WatchResponse.newBuilder().setCanceled(true).setCompactRevision(oldest);
    }

    private void cancel(long id, WatchResponse.Builder response) {
        KeyWatch watch = watches.remove(id);
        if (watch != null) {
            watch.close();
            reporting.remove(id);
            send(
                    call.connection().cluster().localRevision(),
                    response.setWatchId(id).setCanceled(true));
        }
    }

    private void wantProgress(long revision) {
        boolean isFirst = progressWanted == 0;
        progressWanted = revision;
        if (isFirst) {
            answerProgress(MIN_PROGRESS_RETRY_MILLIS);
        }
    }

    private void answerProgress(int retryMillis) {
        call.connection().watches().checkRevisions();
        OptionalLong reached = call.connection().watches().progress(watches.values());
        if (reached.orElse(0) >= progressWanted) {
            progressWanted = 0;
            send(reached.orElseThrow(), WatchResponse.newBuilder().setWatchId(NO_WATCH));
        } else {
            var unused =
                    call.after(retryMillis, () -> answerProgress(Math.min(2 * retryMillis, MAX_PROGRESS_RETRY_MILLIS)));
        }
    }

    private void reportProgress() {
        call.connection().watches().checkRevisions();
        for (long id : reporting) {
            KeyWatch watch = watches.get(id);
            if (watch != null && call.isWritable()) {
                call.connection()
                        .watches()
                        .progress(List.of(watch))
                        .ifPresent(revision ->
                                send(revision, WatchResponse.newBuilder().setWatchId(id)));
            }
        }
    }

    private void send(long revision, WatchResponse.Builder response) {
        call.send(revision, response.build().toByteString());
    }
}
