package io.holdfast.client.internal.lease;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.Agenda;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews many leases over one stream. Only one message waits for its response at a time; renewals that become due
 * meanwhile go into the next one. If a node does not answer in time, the stream moves to another node.
 *
 * <p>While the renewals are behind, the client sends no new calls. Otherwise its callers could take more locks than it
 * can renew, and it would lose all of them.
 *
 * <p>Runs on the thread of the watchdog. Responses arrive on other threads, and are passed to it.
 */
public final class LeaseStream implements RenewalSender {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseStream.class);

    /**
     * Renewals with a shorter time limit have a stream of their own, or their time-outs would end the stream of the
     * others.
     */
    private static final long SHORT_LIMIT_NANOS = 500_000_000;

    /** A renewal waits for this part of its time limit, so that others can join the message. */
    private static final int DELAY_PART = 16;

    private static final long MAX_DELAY_NANOS = 100_000_000;

    /** With this many renewals, a message does not wait for more. */
    private static final int MANY = 500;

    /** After this time, a stream to a follower moves to the leader. */
    private static final long MOVE_NANOS = 10_000_000_000L;

    private final Router router;
    private final ClientClock clock;
    private final Agenda agenda;
    private final ClientObserver observer;
    private final Reports reports;

    private final List<Due> waiting = new ArrayList<>();
    private int maxLeases = RenewalBatch.MAX_LEASES;
    private @Nullable Stream stream;
    private @Nullable RenewalBatch sent;
    private long lastNumber;
    private boolean isBehind;
    private boolean hasWarned;

    // When the next message is sent, if one is planned.
    private boolean isPlanned;
    private long sendAtNanos;
    private Runnable cancelSending = () -> {};

    public LeaseStream(Router router, ClientClock clock, Agenda agenda, ClientObserver observer, Reports reports) {
        this.router = router;
        this.clock = clock;
        this.agenda = agenda;
        this.observer = observer;
        this.reports = reports;
    }

    /** Creates a sender with two streams: one for leases with a TTL below 2 s, and one for all others. */
    public static RenewalSender forAll(
            Router router, ClientClock clock, Agenda agenda, ClientObserver observer, Reports reports) {
        LeaseStream usual = new LeaseStream(router, clock, agenda, observer, reports);
        LeaseStream fast = new LeaseStream(router, clock, agenda, observer, reports);
        return due -> (due.limitNanos() < SHORT_LIMIT_NANOS ? fast : usual).renew(due);
    }

    @Override
    public void renew(Due due) {
        waiting.add(due);
        if (sent == null) {
            plan(due.limitNanos());
        } else {
            // This renewal waits for that response, so its time limit counts for the response too.
            expectResponse(sent, due.limitNanos());
        }
    }

    /** Plans the next message, early enough for a renewal with this time limit. */
    private void plan(long limitNanos) {
        long delay = Math.min(MAX_DELAY_NANOS, limitNanos / DELAY_PART);
        long at = clock.nanoTime() + delay;
        if (isPlanned && sendAtNanos - at <= 0) {
            return;
        }
        isPlanned = true;
        sendAtNanos = at;
        cancelSending.run();
        cancelSending = agenda.after(delay, () -> {
            isPlanned = false;
            send();
        });
    }

    private void planNext() {
        if (waiting.isEmpty()) {
            setBehind(false);
        }
        if (waiting.size() >= MANY) {
            plan(0);
        } else {
            waiting.stream().mapToLong(Due::limitNanos).min().ifPresent(this::plan);
        }
    }

    private void send() {
        if (waiting.size() > maxLeases) {
            // After an outage there can be too many for one message. Those with the least time left go first.
            waiting.sort((one, two) -> Long.signum(one.deadlineNanos() - two.deadlineNanos()));
        }
        Stream to = stream();
        RenewalBatch batch = RenewalBatch.takeFrom(waiting, maxLeases, ++lastNumber, clock.read());
        setBehind(batch.size() >= MANY && batch.isLate());
        sent = batch;
        to.send(batch);
        expectResponse(batch, batch.limitNanos());
    }

    private void setBehind(boolean now) {
        if (now == isBehind) {
            return;
        }
        isBehind = now;
        if (!now) {
            router.resumeCalls();
            return;
        }
        router.pauseCalls();
        if (!hasWarned) {
            hasWarned = true;
            reports.record(() -> LOG.warn("The renewals of this client are behind, so its new calls wait. If this"
                    + " lasts, hold fewer locks, or use a longer TTL. This warning is not repeated"));
        }
    }

    /** Leaves the node if the response does not arrive in time. */
    private void expectResponse(RenewalBatch batch, long wantedNanos) {
        // At most two fifths of the TTL instead of a quarter, so that there is still time for a second node.
        long limitNanos = Math.min(router.allowForDistance(wantedNanos), wantedNanos / 5 * 8);
        if (batch.expectResponseBy(clock.nanoTime() + limitNanos)) {
            var unused = agenda.after(limitNanos, () -> {
                if (sent == batch && stream != null) {
                    // If the connection is dead, the next message must not use it: there is time for two or three
                    // tries.
                    router.noAnswer(stream.endpoint, batch.age(clock).toNanos());
                    ended(stream, Status.DEADLINE_EXCEEDED.withDescription("no answer in time"));
                }
            });
        }
    }

    private Stream stream() {
        Stream present = stream;
        String endpoint = router.cluster().renewalTarget();
        boolean shouldMove = present != null
                && !present.endpoint.equals(endpoint)
                && clock.nanoTime() - present.openedNanos > MOVE_NANOS;
        if (present != null && !shouldMove) {
            return present;
        }
        if (present != null) {
            present.cancel();
        }
        Stream next = new Stream(endpoint);
        stream = next;
        return next;
    }

    private void answered(RenewalBatch batch, RenewLeasesResponse response) {
        if (sent != batch) {
            return; // too late: these renewals were reported as failed
        }
        sent = null;
        maxLeases = Math.min(RenewalBatch.MAX_LEASES, 2 * maxLeases);
        if (observer != ClientObserver.NONE) {
            Duration took = batch.age(clock);
            int leases = batch.size();
            reports.record(() -> observer.renewed(leases, took));
        }
        if (isBehind) {
            router.answeredDuringPause();
        }
        batch.answered(response);
        planNext();
    }

    private void ended(Stream ended, Status status) {
        ended(ended, status.asRuntimeException());
    }

    /** Handles the end of a stream, or of the time limit of its message. */
    private void ended(Stream ended, StatusRuntimeException why) {
        if (stream != ended) {
            return;
        }
        ended.cancel();
        stream = null;
        RenewalBatch batch = sent;
        sent = null;
        CallFailure failure = CallFailure.of(why);
        router.cluster().learn(failure);
        if (batch != null && failure.isInvalidRequest()) {
            refused(batch, failure);
        } else {
            router.cluster().skip(ended.endpoint);
            if (batch != null) {
                reports.record(() -> {
                    LOG.warn(
                            "{} did not renew {} leases; trying the next node: {}",
                            ended.endpoint,
                            batch.size(),
                            failure.message());
                    observer.notRenewed(batch.size());
                });
                batch.failed(ended.endpoint + ": " + failure.message());
            }
        }
        planNext();
    }

    /**
     * The message is too large, or one of its renewals is invalid. So it is repeated in halves, until only the invalid
     * renewal is left.
     */
    private void refused(RenewalBatch batch, CallFailure failure) {
        if (batch.size() == 1) {
            batch.renewals()
                    .get(0)
                    .result()
                    .refused(Loss.REFUSED, "the cluster refuses to renew it: " + failure.message());
        } else {
            maxLeases = batch.size() / 2;
            waiting.addAll(0, batch.renewals());
        }
    }

    /** A stream to one node. */
    private final class Stream implements StreamObserver<KeepAliveResponse> {
        final String endpoint;
        final long openedNanos = clock.nanoTime();
        private final StreamObserver<KeepAliveRequest> requests;

        // Set before its message is sent, and read when a response arrives.
        private volatile @Nullable RenewalBatch last;

        Stream(String endpoint) {
            this.endpoint = endpoint;
            this.requests = SessionServiceGrpc.newStub(router.channel(endpoint)).keepAlive(this);
        }

        void send(RenewalBatch batch) {
            last = batch;
            requests.onNext(batch.message());
        }

        void cancel() {
            requests.onError(Status.CANCELLED.asRuntimeException());
        }

        @Override
        public void onNext(KeepAliveResponse response) {
            RenewalBatch batch = last;
            if (batch == null || batch.message().getNumber() != response.getNumber()) {
                return;
            }
            RenewLeasesResponse leases = response.getLeases();
            // At once, and not only when the watchdog has time.
            batch.extendLeases(leases);
            router.cluster().learn(leases.getHeader());
            router.discovery().refreshMembers(endpoint);
            agenda.soon(() -> answered(batch, leases));
        }

        @Override
        public void onError(Throwable failure) {
            StatusRuntimeException why = failure instanceof StatusRuntimeException status
                    ? status
                    : Status.fromThrowable(failure).asRuntimeException();
            agenda.soon(() -> ended(this, why));
        }

        @Override
        public void onCompleted() {
            agenda.soon(() -> ended(this, Status.UNAVAILABLE.withDescription("the node ended the stream")));
        }
    }
}
