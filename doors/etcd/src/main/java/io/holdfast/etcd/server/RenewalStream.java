package io.holdfast.etcd.server;

import com.google.protobuf.Message;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.LeaseId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Serves {@code LeaseKeepAlive}. Renewals do not wait for each other, so that they share log entries. */
final class RenewalStream implements EtcdCall.Handler {
    private final EtcdCall call;

    /** The replies in the order of the requests; null until a reply has arrived. */
    private final Deque<AtomicReference<@Nullable EtcdReply>> replies = new ArrayDeque<>();

    private boolean hasEnded;

    RenewalStream(EtcdCall call) {
        this.call = call;
    }

    @Override
    public void onRequest(Message request) {
        AtomicReference<@Nullable EtcdReply> slot = new AtomicReference<>();
        replies.add(slot);
        call.count(EtcdCall.MESSAGE_BYTES);
        call.submit(EtcdCommand.newBuilder().setKeepAlive((LeaseId) request), reply -> {
            slot.set(reply);
            sendReplies();
        });
    }

    @Override
    public void onRequestsEnded() {
        hasEnded = true;
        sendReplies();
    }

    private void sendReplies() {
        while (!replies.isEmpty()) {
            EtcdReply reply = replies.element().get();
            if (reply == null) {
                return;
            }
            replies.remove();
            call.count(-EtcdCall.MESSAGE_BYTES);
            call.send(reply.getRevision(), reply.getResponse());
        }
        if (hasEnded) {
            call.end(null);
        }
    }
}
