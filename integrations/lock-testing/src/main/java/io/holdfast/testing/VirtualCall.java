package io.holdfast.testing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireResponse;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A call from a {@link VirtualProcess}. Its deadline is in virtual time, and it fails with the network of the process.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the response
 */
final class VirtualCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
    /** Longer than any call waits in a correct test. */
    private static final long ENDLESS_NANOS = Duration.ofDays(1).toNanos();

    private final VirtualProcess process;
    private final @Nullable Deadline deadline;

    // The executor of the thread that waits for the response; null if no thread waits.
    private final @Nullable Executor waiter;
    private final Thread caller = Thread.currentThread();

    private final Link out;
    private final Link back;

    private final AtomicBoolean isOver = new AtomicBoolean();
    private volatile boolean isCancelled;
    private volatile boolean isResponseLost;
    private volatile Runnable endNow = () -> {};
    private volatile Runnable cancelDeadline = () -> {};

    VirtualCall(VirtualProcess process, CallOptions options, Channel next, MethodDescriptor<Q, R> method) {
        super(next.newCall(method, options.withDeadline(null).withExecutor(null)));
        this.process = process;
        this.out = new Link(process);
        this.back = new Link(process);
        this.deadline = options.getDeadline();
        this.waiter = options.getExecutor();
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
        if (isOfApplication()) {
            process.pendingRequests().begin(caller);
        }
        if (!process.clusterId().isEmpty()) {
            headers.put(Endpoints.CLUSTER_ID, process.clusterId());
        }
        Answers answers = new Answers(listener);
        endNow = () -> answers.end(Status.CANCELLED, new Metadata());
        if (deadline != null) {
            long left = deadline.timeRemaining(TimeUnit.NANOSECONDS);
            cancelDeadline = process.clock().after(left, () -> answers.end(Status.DEADLINE_EXCEEDED, new Metadata()));
        }
        super.start(answers, headers);
    }

    /** {@return whether a thread waits for the response, other than the thread of the test} */
    private boolean isOfApplication() {
        return waiter != null && !process.isTest(caller);
    }

    /** One direction of the network. It delays messages, and keeps their order. */
    private static final class Link {
        private final VirtualProcess process;
        private long lastArrivalNanos = VirtualClock.START_NANOS;

        Link(VirtualProcess process) {
            this.process = process;
        }

        void carry(Runnable arrival) {
            long now = process.clock().nanoTime();
            long latency = process.latencyNanos();
            if (latency == 0 && lastArrivalNanos <= now) {
                arrival.run();
                return;
            }
            lastArrivalNanos = Math.max(lastArrivalNanos, now + latency);
            var unused = process.clock().after(lastArrivalNanos - now, arrival);
        }
    }

    @Override
    public void sendMessage(Q message) {
        if (!process.isCutOff()) {
            out.carry(() -> {
                if (!isCancelled) {
                    super.sendMessage(message);
                }
            });
        }
    }

    @Override
    public void halfClose() {
        if (!process.isCutOff()) {
            out.carry(() -> {
                if (!isCancelled) {
                    super.halfClose();
                }
            });
        }
        if (isOfApplication()) {
            process.pendingRequests().end(caller);
        }
        if (waiter != null && process.isTest(caller)) {
            // The response may need time to pass, and only this thread can move the clock.
            long end = process.nanoTime() + ENDLESS_NANOS;
            while (!isOver.get() && !caller.isInterrupted()) {
                if (!process.clock().next(end)) {
                    throw new IllegalStateException("the test waits for a response that cannot come");
                }
            }
        }
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        isCancelled = true;
        super.cancel(message, cause);
        endNow.run(); // the cluster may have ended the call already, with a response that is lost or still on its way
    }

    /** Delivers the response to the thread that waits for it, if there is one. */
    private final class Answers extends ClientCall.Listener<R> {
        private final ClientCall.Listener<R> listener;

        Answers(ClientCall.Listener<R> listener) {
            this.listener = listener;
        }

        private void deliver(Runnable what) {
            process.run(() -> {
                if (waiter == null) {
                    what.run();
                } else {
                    waiter.execute(what);
                }
            });
        }

        @Override
        public void onHeaders(Metadata headers) {
            deliver(() -> listener.onHeaders(headers));
        }

        @Override
        public void onMessage(R message) {
            isResponseLost = isResponseLost || process.isResponseLost();
            if (!isResponseLost) {
                back.carry(() -> arrived(message));
            }
        }

        private void arrived(R message) {
            if (process.isCutOff() || isOver.get()) {
                return;
            }
            if (isOfApplication() && isStillWaiting(message)) {
                process.pendingRequests().expect(caller);
            }
            deliver(() -> listener.onMessage(message));
        }

        private boolean isStillWaiting(R message) {
            return (message instanceof AcquireResponse one && one.hasWaiting())
                    || (message instanceof AcquireAllResponse all && all.hasWaiting());
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (isCancelled) {
                end(status, trailers);
                return;
            }
            back.carry(() -> {
                if (!process.isCutOff() && !isResponseLost) {
                    end(status, trailers);
                }
            });
        }

        void end(Status status, Metadata trailers) {
            if (isOver.compareAndSet(false, true)) {
                cancelDeadline.run();
                deliver(() -> listener.onClose(status, trailers));
            }
        }

        @Override
        public void onReady() {
            deliver(listener::onReady);
        }
    }
}
