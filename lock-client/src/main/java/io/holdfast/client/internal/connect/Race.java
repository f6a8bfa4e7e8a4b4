package io.holdfast.client.internal.connect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Sends one request to more and more addresses, until one gives a valid answer (docs/developers/failover.md). Only for
 * the thread of the scheduler.
 *
 * <p>The race has {@link #STEPS} steps, with a delay between them. Each step begins at most one attempt. If an attempt
 * fails, the race also begins one at once, but only at an address that it has not asked yet. These rules limit the load
 * while a cluster has no leader.
 */
public final class Race {
    static final int STEPS = 12;

    /** After this many steps, an address that is silent can get the request again, on a new connection. */
    private static final int REPEAT_STEPS = 4;

    private static final long USUAL_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long MIN_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long LONG_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final AddressList addresses;
    private final Endpoints connections;
    private final RenewalScheduler scheduler;
    private final Request request;
    private final Map<String, Turn> turns = new HashMap<>();
    private final List<Attempt> open = new ArrayList<>();
    private long delayNanos;
    private int step;
    private boolean isOver;
    private Runnable cancelStep = () -> {};

    /** What is sent in a race. */
    public interface Request {
        /**
         * Sends the request without waiting. Its result is reported to the attempt in a later step of the scheduler.
         *
         * @return what cancels it
         */
        Runnable send(Attempt attempt);

        /** Called when an attempt fails. If the race is lost, also called for each attempt that has had no answer. */
        void failed(String address, StatusRuntimeException why);

        /** Reports that no address has given a valid answer in time. */
        void lost();
    }

    /** The state of one address in this race, which decides when the address is asked next. */
    private static final class Turn {
        int dueStep = -1;
        int connectedStep = -REPEAT_STEPS;
        boolean hasFailed;
    }

    /** The request at one address. */
    public final class Attempt {
        private final String address;
        private Runnable cancel = () -> {};

        private Attempt(String address) {
            this.address = address;
        }

        public String address() {
            return address;
        }

        /** {@return whether the race still waits for this attempt} */
        public boolean isOpen() {
            return open.contains(this);
        }

        /**
         * Reports the valid answer of an open attempt. The race ends, and the client's other calls use this address
         * too.
         */
        public void win() {
            open.remove(this);
            addresses.moveToFront(address);
            end();
        }

        /** Reports an error, or an answer that is not valid. */
        public void fail(StatusRuntimeException why) {
            if (open.remove(this)) {
                cancel.run();
                Turn turn = turnOf(address);
                turn.dueStep = step + 1;
                turn.hasFailed = true;
                request.failed(address, why);
                beginAttempt(-1);
            }
        }
    }

    Race(AddressList addresses, Endpoints connections, RenewalScheduler scheduler, long delayNanos, Request request) {
        this.addresses = addresses;
        this.connections = connections;
        this.scheduler = scheduler;
        this.delayNanos = delayNanos;
        this.request = request;
    }

    /**
     * {@return the delay between two steps} The delay is 250 ms, or more if nodes answer slowly or the TTL is long. It
     * is at most an eighth of the TTL, so that the lease has time for several steps, but never less than 50 ms.
     */
    static long delayNanos(long ttlNanos, long responseNanos) {
        long wanted = Math.max(USUAL_DELAY_NANOS, Math.max(2 * responseNanos, Math.min(ttlNanos, LONG_TTL_NANOS) / 40));
        return Math.min(wanted, Math.max(ttlNanos / 8, MIN_DELAY_NANOS));
    }

    /** Begins the first attempt. */
    public void start() {
        cancelStep = scheduler.after(delayNanos, this::nextStep);
        beginAttempt(step);
    }

    /** Shortens the delay, because a more urgent request waits for this race. */
    public void hurry(long nanos) {
        if (!isOver && nanos < delayNanos) {
            delayNanos = nanos;
            cancelStep.run();
            cancelStep = scheduler.after(delayNanos, this::nextStep);
        }
    }

    /** Cancels the open attempts, and begins no more. */
    public void end() {
        isOver = true;
        cancelStep.run();
        List<Attempt> losers = List.copyOf(open);
        open.clear();
        losers.forEach(it -> it.cancel.run());
    }

    private void nextStep() {
        if (++step < STEPS) {
            start();
            return;
        }
        List<Attempt> silent = List.copyOf(open);
        end();
        silent.forEach(it -> request.failed(it.address, Status.DEADLINE_EXCEEDED.asRuntimeException()));
        request.lost();
    }

    private Turn turnOf(String address) {
        return turns.computeIfAbsent(address, _ -> new Turn());
    }

    /**
     * Returns the rank of an address; the lowest rank is asked next. Addresses that have not been asked yet come first.
     * Next comes a load balancer that is due for a new connection, so that retries at failing members cannot delay it.
     * The other addresses follow in the order in which they are due.
     */
    private int placeOf(String address) {
        Turn turn = turnOf(address);
        boolean needsConnection =
                turn.dueStep <= step && step - turn.connectedStep >= REPEAT_STEPS && addresses.isShared(address);
        return turn.dueStep < 0 ? -STEPS : turn.dueStep - (needsConnection ? STEPS : 0);
    }

    /** Asks the next address, if one is due at this step. */
    private void beginAttempt(int latestStep) {
        boolean isFirst = turns.isEmpty();
        String address = addresses.inOrder().stream()
                .min((a, b) -> Integer.compare(placeOf(a), placeOf(b)))
                .orElseThrow();
        Turn turn = turnOf(address);
        if (isOver || turn.dueStep > latestStep) {
            return;
        }
        // If this attempt gets no answer, the race repeats it on a new connection in only two cases. The first attempt
        // of a race uses an existing connection, which can be dead. At a load balancer, a new connection can lead to
        // another node. In all other cases, a repetition would only add handshakes.
        boolean isShared = addresses.isShared(address);
        turn.dueStep = isShared || (isFirst && addresses.hasAnswers()) ? step + REPEAT_STEPS : STEPS;
        if (!isFirst && (isShared || !turn.hasFailed) && step - turn.connectedStep >= REPEAT_STEPS) {
            turn.connectedStep = step;
            connections.reconnect(address, isShared);
        }
        Attempt attempt = new Attempt(address);
        open.add(attempt);
        try {
            attempt.cancel = request.send(attempt);
        } catch (HoldfastException e) {
            attempt.fail(Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException());
        }
    }
}
