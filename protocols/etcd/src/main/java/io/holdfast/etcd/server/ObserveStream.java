package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaderRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves {@code Observe}: sends the oldest key of an election, each new value of it, and then the next oldest key. */
final class ObserveStream implements EtcdCall.Handler {
    private final EtcdCall call;
    private ByteString name = ByteString.EMPTY;

    /** Empty while the election has no candidate. */
    private ByteString leaderKey = ByteString.EMPTY;

    private long lastSentRevision;
    private @Nullable KeyWatch watch;

    ObserveStream(EtcdCall call) {
        this.call = call;
        call.whenClosed(this::closeWatch);
    }

    @Override
    public void onRequest(Message request) {
        name = ((LeaderRequest) request).getName();
        call.makeRoomToWait(2L * name.size() + KeyWatch.bytes(ElectionCalls.candidates(name)));
        call.countLasting(2L * name.size());
        findLeader();
    }

    private void findLeader() {
        closeWatch();
        call.submitUntilAccepted(
                ElectionCalls.findLeader(name),
                reply -> call.runIfOpen(() -> {
                    watch = new KeyWatch(
                            call,
                            ElectionCalls.candidates(name),
                            reply.getRevision() + 1,
                            (revision, events) -> onEvents(events),
                            oldest -> findLeader());
                    ElectionCalls.leaderIn(reply)
                            .ifPresentOrElse(
                                    leader -> send(reply.getRevision(), leader), () -> leaderKey = ByteString.EMPTY);
                }));
    }

    private void onEvents(List<KeyEvent> events) {
        if (!call.checkRead(ElectionCalls.candidates(name))) {
            throw EtcdError.DENIED.exception();
        }
        for (KeyEvent event : events) {
            if (leaderKey.isEmpty() || leaderKey.equals(event.getKv().getKey())) {
                if (event.getType() == KeyEvent.Type.DELETE) {
                    findLeader();
                    return;
                }
                send(event.getKv().getModRevision(), event.getKv());
            }
        }
    }

    private void send(long revision, KeyValue leader) {
        if (!leaderKey.equals(leader.getKey()) || lastSentRevision != leader.getModRevision()) {
            leaderKey = leader.getKey();
            lastSentRevision = leader.getModRevision();
            call.send(revision, ElectionCalls.response(leader));
        }
    }

    private void closeWatch() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }
}
