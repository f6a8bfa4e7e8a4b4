package io.holdfast.client.internal.lease;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.holdfast.client.internal.connect.AddressList;
import io.holdfast.client.internal.connect.Race;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews many leases over one stream. Only one message waits for its response at a time; renewals that become due
 * meanwhile go into the next one. Each message is a {@link Race}, and the stream of its winner stays open.
 *
 * <p>While the renewals are behind, the client sends no new calls. Otherwise its callers could take more locks than it
 * can renew, and it would lose all of them.
 *
 * <p>Runs on the thread of the watchdog. Responses arrive on other threads, and are passed to it.
 */
public final class LeaseStream implements RenewalSender {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseStream.class);

    /**
     * Renewals whose time limit is below this value use a separate stream. On a common stream, they would shorten the
     * delays in the races of all other renewals.
     */
    private static final long SHORT_LIMIT_NANOS = 500_000_000;

    /** A renewal waits for this part of its time limit, so that others can join the message. */
    private static final int DELAY_PART = 16;

    private static final long MAX_DELAY_NANOS = 100_000_000;

    /** With this many renewals, a message does not wait for more. */
    private static final int MANY = 500;

    private final Router router;
    private final ClientClock clock;
    private final RenewalScheduler scheduler;
    private final ClientObserver observer;
    private final CallbackExecutor reports;

    private final List<Due> waiting = new ArrayList<>();
    private int maxLeases = RenewalBatch.MAX_LEASES;
    private @Nullable Stream stream;
    private @Nullable Renewal sent;
    private long lastNumber;
    private boolean isBehind;
    private boolean hasWarned;

    // When the next message is sent, if one is planned.
    private boolean isPlanned;
    private long sendAtNanos;
    private Runnable cancelSending = () -> {};

    public LeaseStream(
            Router router,
            ClientClock clock,
            RenewalScheduler scheduler,
            ClientObserver observer,
            CallbackExecutor reports) {
        this.router = router;
        this.clock = clock;
        this.scheduler = scheduler;
        this.observer = observer;
        this.reports = reports;
    }

    /** Creates a sender with two streams: one for leases with a TTL below 2 s, and one for all others. */
    public static RenewalSender forAll(
            Router router,
            ClientClock clock,
            RenewalScheduler scheduler,
            ClientObserver observer,
            CallbackExecutor reports) {
        LeaseStream usual = new LeaseStream(router, clock, scheduler, observer, reports);
        LeaseStream fast = new LeaseStream(router, clock, scheduler, observer, reports);
        return due -> (due.limitNanos() < SHORT_LIMIT_NANOS ? fast : usual).renew(due);
    }

    @Override
    public void renew(Due due) {
        waiting.add(due);
        if (sent == null) {
            plan(due.limitNanos());
        } else {
            // This renewal must wait for the running race, so shorten the delay of that race to suit this renewal's
            // TTL.
            sent.race.hurry(router.search().delayNanos(due.limitNanos() * LeaseRenewal.LIMITS_PER_TTL));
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
        cancelSending = scheduler.after(delay, () -> {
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
        RenewalBatch batch = RenewalBatch.takeFrom(waiting, maxLeases, ++lastNumber, clock.read());
        setBehind(batch.size() >= MANY && batch.isLate());
        Renewal renewal = new Renewal(batch);
        sent = renewal;
        renewal.race.start();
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

    private void answered(RenewalBatch batch, RenewLeasesResponse response) {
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

    /**
     * Handles a message that was refused because it is too large, or because one of its renewals is invalid or not
     * permitted. The renewals are sent again in messages of half the size, until a refused renewal is alone in its
     * message. Only that renewal fails.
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

    /** The race of one message. */
    private final class Renewal implements Race.Request {
        final RenewalBatch batch;
        final Race race;
        private final Map<String, String> problems = new LinkedHashMap<>();
        private final Runnable cancelWarning;
        private boolean isDelayed;

        Renewal(RenewalBatch batch) {
            this.batch = batch;
            this.race = router.search().newRace(batch.limitNanos() * LeaseRenewal.LIMITS_PER_TTL, this);
            this.cancelWarning = scheduler.after(batch.limitNanos(), this::reportDelay);
        }

        @Override
        public Runnable send(Race.Attempt attempt) {
            Stream idle = stream;
            stream = null;
            if (idle != null && !idle.isFor(attempt.address())) {
                idle.cancel();
                idle = null;
            }
            Stream used = idle == null ? new Stream(attempt.address()) : idle;
            used.send(new Message(this, attempt, clock.nanoTime()));
            return used::cancel;
        }

        @Override
        public void failed(String address, StatusRuntimeException why) {
            CallFailure failure = CallFailure.of(why);
            router.search().learn(failure);
            if (failure.isDenied()) {
                // Ask another node first next time, because that node may have newer permissions.
                router.cluster().addresses().moveToBack(address);
            }
            if (failure.isInvalidRequest() || (failure.isDenied() && batch.size() > 1)) {
                end();
                refused(batch, failure);
                planNext();
                return;
            }
            problems.put(address, failure.message());
            if (failure.isDenied()) {
                // End the race now, so that the other renewals do not wait for it.
                lost();
            } else if (problems.keySet()
                    .containsAll(router.cluster().addresses().all())) {
                reportDelay();
            }
        }

        @Override
        public void lost() {
            reportDelay();
            end();
            batch.failed(describe());
            planNext();
        }

        void end() {
            race.end();
            cancelWarning.run();
            sent = null;
        }

        private void reportDelay() {
            if (!isDelayed) {
                isDelayed = true;
                String why = describe();
                reports.record(() -> {
                    LOG.warn("No node has renewed {} leases yet; still trying ({})", batch.size(), why);
                    observer.notRenewed(batch.size());
                });
                batch.renewals().forEach(it -> it.result().delayed(why));
            }
        }

        private String describe() {
            return problems.isEmpty()
                    ? "no answer in time"
                    : problems.entrySet().stream()
                            .map(it -> AddressList.endpointOf(it.getKey()) + ": " + it.getValue())
                            .distinct()
                            .collect(Collectors.joining("; "));
        }
    }

    /** The message of one attempt. */
    private record Message(Renewal renewal, Race.Attempt attempt, long sentNanos) {}

    /** A stream to one node. */
    private final class Stream implements StreamObserver<KeepAliveResponse> {
        private final String address;

        // The id of the cluster when this stream was opened. The stream has sent this id, so it cannot be reused after
        // the client has changed to another epoch.
        private final String clusterId = router.cluster().clusterId();

        private final StreamObserver<KeepAliveRequest> requests;

        // The latest message. Set before the message is sent, and read when a response arrives.
        private volatile @Nullable Message last;

        Stream(String address) {
            this.address = address;
            this.requests = SessionServiceGrpc.newStub(router.channel(address)).keepAlive(this);
        }

        boolean isFor(String other) {
            return address.equals(other) && clusterId.equals(router.cluster().clusterId());
        }

        void send(Message message) {
            last = message;
            requests.onNext(message.renewal.batch.message());
        }

        void cancel() {
            requests.onError(Status.CANCELLED.asRuntimeException());
        }

        @Override
        public void onNext(KeepAliveResponse response) {
            Message message = last;
            if (message == null || message.renewal.batch.message().getNumber() != response.getNumber()) {
                return;
            }
            RenewLeasesResponse leases = response.getLeases();
            Optional<String> objection = router.cluster().objection(leases.getHeader());
            if (objection.isPresent()) {
                onError(Status.UNAVAILABLE.withDescription(objection.get()).asRuntimeException());
                return;
            }
            // At once, and not only when the watchdog has time.
            message.renewal.batch.extendLeases(leases);
            router.cluster().learn(leases.getHeader());
            long tookNanos = clock.nanoTime() - message.sentNanos;
            scheduler.soon(() -> {
                if (message.attempt.isOpen()) {
                    message.attempt.win();
                    message.renewal.end();
                    stream = this;
                    router.search().noteResponse(tookNanos);
                    answered(message.renewal.batch, leases);
                    router.search().refresh(address);
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            StatusRuntimeException why = failure instanceof StatusRuntimeException status
                    ? status
                    : Status.fromThrowable(failure).asRuntimeException();
            scheduler.soon(() -> {
                if (stream == this) {
                    stream = null;
                    cancel();
                }
                Message message = last;
                if (message != null) {
                    message.attempt.fail(why);
                }
            });
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE
                    .withDescription("the node ended the stream")
                    .asRuntimeException());
        }
    }
}
