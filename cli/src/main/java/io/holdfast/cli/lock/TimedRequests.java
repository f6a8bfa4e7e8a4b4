package io.holdfast.cli.lock;

import io.holdfast.cli.process.CommandSignals;
import java.time.Duration;

/** Sends the last requests of a process, which may delay its end only for a short time. */
final class TimedRequests {
    private TimedRequests() {}

    /** Some requests. They handle their own errors. */
    interface Requests {
        void send() throws InterruptedException;
    }

    /** {@return whether the requests have ended within the limit} Otherwise they are interrupted. */
    static boolean send(Duration limit, Requests requests) throws InterruptedException {
        Thread sending = start(requests);
        boolean hasEnded = sending.join(limit);
        sending.interrupt();
        return hasEnded;
    }

    /**
     * {@return whether the requests have ended in time} Waits for up to {@code longer} in total. A signal that tells
     * this process to stop ends the wait, but only after {@code limit} has passed. Unfinished requests are interrupted.
     */
    static boolean send(Duration limit, Duration longer, CommandSignals signals, Requests requests) {
        Thread sending = start(requests);
        try {
            return sending.join(limit) || signals.interrupting(() -> sending.join(longer.minus(limit)));
        } catch (InterruptedException e) {
            return false; // a signal has told this process to stop
        } finally {
            sending.interrupt();
        }
    }

    private static Thread start(Requests requests) {
        return Thread.ofPlatform().daemon().name("holdfast-last-requests").start(() -> {
            try {
                requests.send();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
