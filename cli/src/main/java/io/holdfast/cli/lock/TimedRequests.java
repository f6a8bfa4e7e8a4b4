package io.holdfast.cli.lock;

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
        Thread sending = Thread.ofPlatform()
                .daemon()
                .name("holdfast-last-requests")
                .start(() -> {
                    try {
                        requests.send();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
        boolean hasEnded = sending.join(limit);
        sending.interrupt();
        return hasEnded;
    }
}
