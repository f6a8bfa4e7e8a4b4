package io.holdfast.etcd.server;

import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code LeaseKeepAlive}. Renewals do not wait for each other, so that they share log entries. A client renews
 * all its leases on one stream, so a refused renewal neither ends the stream nor delays the others.
 */
final class RenewalStream implements EtcdCall.Handler {
    private final EtcdCall call;

    /** The renewals in the order of their requests. */
    private final Deque<Renewal> ordered = new ArrayDeque<>();

    /** The renewals that were refused because of load. The first one is being repeated. */
    private final Deque<Renewal> delayed = new ArrayDeque<>();

    private boolean hasEnded;

    private static final class Renewal {
        final LeaseId lease;

        @Nullable
        EtcdReply reply;

        Renewal(LeaseId lease) {
            this.lease = lease;
        }

        EtcdCommand.Builder command() {
            return EtcdCommand.newBuilder().setKeepAlive(lease);
        }
    }

    RenewalStream(EtcdCall call) {
        this.call = call;
    }

    @Override
    public void onRequest(Message request) {
        Renewal renewal = new Renewal((LeaseId) request);
        ordered.add(renewal);
        call.count(EtcdCall.MESSAGE_BYTES);
        Consumer<EtcdReply> onReply = reply -> {
            renewal.reply = reply;

            sendReplies();
        };
        Consumer<EtcdReply> onPermitted = reply -> {
            call.connection().limits().activity().recordLease(renewal.lease.getID());
            onReply.accept(reply);
        };
        call.submit(renewal.command(), onPermitted, error -> {
            if (call.isCausedByLoad(error)) {
                delay(renewal);
            } else {
                onError(renewal, error, onReply);
            }
        });
    }

    /** A response has no field for an error. Without a TTL, it tells the client that it has lost this lease. */
    private void onError(Renewal renewal, EtcdError error, Consumer<EtcdReply> onReply) {
        if (error.equals(EtcdError.DENIED)) {
            onReply.accept(EtcdReply.newBuilder()
                    .setRevision(call.connection().cluster().localRevision())
                    .setResponse(LeaseResponse.newBuilder()
                            .setID(renewal.lease.getID())
                            .build()
                            .toByteString())
                    .build());
        } else {
            call.fail(error);
        }
    }

    private void delay(Renewal renewal) {
        ordered.remove(renewal);
        delayed.add(renewal);
        if (delayed.size() == 1) {
            repeatFirst();
        }
        sendReplies();
    }

    private void repeatFirst() {
        Renewal renewal = delayed.peek();
        if (renewal == null || call.isClosed()) {
            return;
        }
        Consumer<EtcdReply> onReply = reply -> {
            delayed.remove();
            send(reply);
            repeatFirst();
            sendReplies();
        };
        call.submitUntilAccepted(renewal.command(), onReply, error -> onError(renewal, error, onReply));
    }

    @Override
    public void onRequestsEnded() {
        hasEnded = true;
        sendReplies();
    }

    @Override
    public boolean awaitsReply() {
        return !ordered.isEmpty();
    }

    private void sendReplies() {
        while (!ordered.isEmpty()) {
            EtcdReply reply = ordered.element().reply;
            if (reply == null) {
                return;
            }
            ordered.remove();
            send(reply);
        }
        if (hasEnded && delayed.isEmpty()) {
            call.end(null);
        }
    }

    private void send(EtcdReply reply) {
        call.count(-EtcdCall.MESSAGE_BYTES);
        call.send(reply.getRevision(), reply.getResponse());
    }
}
