package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.CampaignRequest;
import io.holdfast.etcd.v1.CampaignResponse;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.Enqueue;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.LeaderKey;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.LockResponse;
import io.holdfast.etcd.v1.QueuedCall;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.UnlockRequest;
import io.holdfast.port.PortContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code Lock} and {@code Campaign}: enters the queue, and waits until the key ahead or its own key is deleted.
 * The entry with that deletion also contains the grant. This node reports the grant at once if its state is
 * {@linkplain StateAge recent}. Otherwise it asks the leader first, because the lease can have ended since.
 */
final class LockCall {
    /** How often, a second apart, the node tries to take a cancelled call out of the queue. */
    private static final int MAX_LEAVE_ATTEMPTS = 60;

    /** The pause if no key is ahead and the lock table has not granted the lock yet. */
    private static final int RETRY_MILLIS = 100;

    private final EtcdCall call;
    private final Function<Turn, Message> response;
    private final QueuedCall.Builder queued;
    private final List<KeyWatch> watches = new ArrayList<>(0);

    /** Whether the call can have a place in the queue of which its client does not know. */
    private boolean mustLeave;

    /** Null until the call is in the queue. */
    private @Nullable StateAge age;

    private LockCall(EtcdCall call, Enqueue.Builder enqueue, Function<Turn, Message> response) {
        this.call = call;
        this.response = response;
        this.queued = QueuedCall.newBuilder()
                .setName(enqueue.getName())
                .setLease(enqueue.getLease())
                .setCall(enqueue.getCall());
    }

    static void lock(EtcdCall call, LockRequest request) {
        start(
                call,
                Enqueue.newBuilder().setName(request.getName()).setLease(request.getLease()),
                turn -> LockResponse.newBuilder().setKey(turn.getKey()).build());
    }

    static void campaign(EtcdCall call, CampaignRequest request) {
        LeaderKey.Builder leader = LeaderKey.newBuilder().setName(request.getName());
        start(
                call,
                Enqueue.newBuilder()
                        .setName(request.getName())
                        .setLease(request.getLease())
                        .setValue(request.getValue()),
                turn -> CampaignResponse.newBuilder()
                        .setLeader(leader.setKey(turn.getKey())
                                .setRev(turn.getCreateRevision())
                                .setLease(turn.getLease()))
                        .build());
    }

    static void unlock(EtcdCall call, UnlockRequest request) {
        call.submit(
                EtcdCommand.newBuilder()
                        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(request.getKey())),
                reply -> call.answer(reply.getRevision(), ByteString.EMPTY));
    }

    /** {@return a positive number for the id of a lease or call} It is no secret: permissions protect a lease. */
    static long randomId() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    private static void start(EtcdCall call, Enqueue.Builder enqueue, Function<Turn, Message> response) {
        LockCall lock = new LockCall(call, enqueue.setCall(randomId()), response);
        call.count(lock.bytes());
        call.whenClosed(lock::onClosed);
        EtcdCommand.Builder command = EtcdCommand.newBuilder().setEnqueue(enqueue);
        long sentNanos = call.connection().nanoTime();
        call.submit(
                enqueue.getLease() == 0 ? command.setRandom(randomId()) : command,
                reply -> lock.onEnqueued(reply, sentNanos),
                lock::onRefused);
    }

    private long bytes() {
        return 8L * queued.getName().size();
    }

    private void onEnqueued(EtcdReply reply, long sentNanos) {
        Turn turn = EtcdCall.parse(Turn.parser(), reply.getResponse());
        noteAge(turn, sentNanos);
        queued.setLease(turn.getLease()).setCreateRevision(turn.getCreateRevision());
        mustLeave = true;
        if (call.isClosed()) {
            onClosed();
            return;
        }
        call.runIfOpen(() -> {
            if (turn.getToken() == 0) {
                startWaiting(turn);
            }
            onAnswer(reply);
        });
    }

    /** Only now is it known that the call waits. If it is refused, it leaves the queue like a cancelled one. */
    private void startWaiting(Turn turn) {
        long ofWatches = 2 * KeyWatch.bytes(KeyRange.of(turn.getKey(), ByteString.EMPTY));
        call.makeRoomToWait(bytes() + ofWatches);
        call.makeLasting();
        call.count(-bytes());
        call.countLasting(bytes());
        call.endIfNodeCannotServe();
    }

    /** Only the reply to a log entry will do. A read has the lease time of the last entry, which can be much older. */
    private void noteAge(Turn ofEntry, long sentNanos) {
        age = ofEntry.hasLeaseTimeNanos()
                ? new StateAge(sentNanos, call.connection().nanoTime(), ofEntry.getLeaseTimeNanos())
                : null;
    }

    /** After a timeout the outcome is unknown, so the call can be in the queue nevertheless. */
    private void onRefused(EtcdError error) {
        mustLeave = error.equals(EtcdError.TIMED_OUT);
        if (call.isClosed()) {
            onClosed();
        }
        call.fail(error);
    }

    /** A reply of the leader can have been under way for longer than the lease, for example if this node froze. */
    private void onAnswer(EtcdReply reply) {
        Turn turn = EtcdCall.parse(Turn.parser(), reply.getResponse());
        if (turn.getToken() != 0
                && turn.hasLeaseTimeNanos()
                && (age == null || age.canHaveExpired(turn, call.connection().nanoTime()))) {
            checkTurnWithEntry();
        } else {
            onTurn(reply);
        }
    }

    private void onTurn(EtcdReply reply) {
        Turn turn = EtcdCall.parse(Turn.parser(), reply.getResponse());
        if (turn.getToken() != 0) {
            mustLeave = false;
            call.answer(turn.getToken(), response.apply(turn).toByteString());
        } else if (turn.getAhead().isEmpty()) {
            var unused = call.after(RETRY_MILLIS, this::checkTurn);
        } else {
            awaitDeletion(turn.getAhead(), reply.getRevision());
            // Its own key is deleted if its lease ends. The call must then fail instead of waiting.
            awaitDeletion(turn.getKey(), reply.getRevision());
        }
    }

    private void awaitDeletion(ByteString key, long after) {
        watches.add(new KeyWatch(
                call,
                KeyRange.of(key, ByteString.EMPTY),
                after + 1,
                (revision, events) -> {
                    if (events.stream().anyMatch(it -> it.getType() == KeyEvent.Type.DELETE)) {
                        onDeletion();
                    }
                },
                oldest -> checkTurn()));
    }

    /** This node has applied a later entry than that which has put the call into the queue. */
    private void onDeletion() {
        StateAge known = age;
        if (known == null) {
            checkTurn();
            return;
        }
        closeWatches();
        call.readHere(
                EtcdCommand.newBuilder().setCheckTurn(queued),
                reply -> call.runIfOpen(() -> {
                    Turn turn = EtcdCall.parse(Turn.parser(), reply.getResponse());
                    if (known.isRecent(turn, call.connection().nanoTime())) {
                        onTurn(reply);
                    } else {
                        checkTurn();
                    }
                }),
                error -> call.runIfOpen(this::checkTurn));
    }

    private void checkTurn() {
        closeWatches();
        call.submitUntilAccepted(
                EtcdCommand.newBuilder().setCheckTurn(queued), reply -> call.runIfOpen(() -> onAnswer(reply)));
    }

    private void checkTurnWithEntry() {
        long sentNanos = call.connection().nanoTime();
        call.logUntilAccepted(
                EtcdCommand.newBuilder().setCheckTurn(queued),
                reply -> call.runIfOpen(() -> {
                    noteAge(EtcdCall.parse(Turn.parser(), reply.getResponse()), sentNanos);
                    onAnswer(reply);
                }));
    }

    private void closeWatches() {
        watches.forEach(KeyWatch::close);
        watches.clear();
    }

    private void onClosed() {
        closeWatches();
        if (mustLeave) {
            mustLeave = false;
            EtcdCommand command = EtcdCommand.newBuilder().setLeaveQueue(queued).build();
            leave(call.connection().node(), Bytes.of(command.toByteArray()), 1);
        }
    }

    /** The port sends this itself, because the connection or the permissions of the client can have ended. */
    private static void leave(PortContext node, Bytes command, int attempt) {
        var unused = node.submit(command).whenComplete((reply, unknown) -> {
            if ((unknown != null || EtcdCall.reply(reply).getCode() != 0) && attempt < MAX_LEAVE_ATTEMPTS) {
                var unusedToo = node.timer().schedule(() -> leave(node, command, attempt + 1), 1, TimeUnit.SECONDS);
            }
        });
    }
}
