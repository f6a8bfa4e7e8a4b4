package io.holdfast.cli.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import java.time.Duration;
import java.util.Optional;

/**
 * Lets only one of the runs of a period start its command.
 *
 * <p>A period is taken while its <i>marker</i> exists: a second lock with the name {@code NAME@PERIOD}, which is never
 * renewed and outlasts the period. Usually a run takes the marker before the lock of the job, so the command runs at
 * most once. If a failed command is repeated, the runs wait for the lock of the job, and the first one that succeeds
 * takes the marker before it releases that lock.
 */
final class OncePerPeriod {
    private static final int MAX_NAME_BYTES = 512;

    // A marker lasts for one more period, within these limits, for hosts whose clocks are behind.
    private static final Duration MIN_MARGIN = Duration.ofMinutes(1);
    private static final Duration MAX_MARGIN = Duration.ofDays(1);

    private final JobPeriod period;
    private final String marker;
    private final boolean repeatsFailed;

    OncePerPeriod(JobPeriod period, String lock, boolean repeatsFailed) {
        this.period = period;
        this.marker = lock + "@" + period.id();
        this.repeatsFailed = repeatsFailed;
        int most = MAX_NAME_BYTES - 1 - period.id().length();
        int bytes = lock.getBytes(UTF_8).length;
        if (bytes > most) {
            throw CommandFailure.usage(
                    "name", "NAME has " + bytes + " bytes; with --once-per, it can have at most " + most);
        }
    }

    /** {@return the answer to the request for the lock of the job; empty if another run has this period} */
    Optional<Acquisition> acquire(HoldfastClient client, LockRequest job, WaitingLine waiting)
            throws InterruptedException {
        return repeatsFailed ? acquireUnlessDone(client, job, waiting) : acquireWithMarker(client, job, waiting);
    }

    /** Records that the command has succeeded. The caller still holds the lock of the job. */
    void succeeded(HoldfastClient client, LockRequest job) throws InterruptedException {
        if (repeatsFailed) {
            var unused = takeMarker(client, job);
        }
    }

    private Optional<Acquisition> acquireWithMarker(HoldfastClient client, LockRequest job, WaitingLine waiting)
            throws InterruptedException {
        if (!(takeMarker(client, job) instanceof Acquisition.Granted taken)) {
            return Optional.empty();
        }
        Acquisition acquisition = null;
        try {
            acquisition = client.acquire(job, waiting::show);
            return Optional.of(acquisition);
        } finally {
            if (!(acquisition instanceof Acquisition.Granted)) {
                giveBack(client, taken.grant()); // the command has not run, so another host may try
            }
        }
    }

    private Optional<Acquisition> acquireUnlessDone(HoldfastClient client, LockRequest job, WaitingLine waiting)
            throws InterruptedException {
        // After the period, the marker can have expired.
        Duration wait = job.maxWait().compareTo(period.remaining()) < 0 ? job.maxWait() : period.remaining();
        Acquisition acquisition = client.acquire(job.withMaxWait(wait), waiting::show);
        if (acquisition instanceof Acquisition.NotGranted) {
            // The holder can be a run of another period, so only the marker shows that this one is done.
            return client.get(marker, false).isPresent() ? Optional.empty() : Optional.of(acquisition);
        }
        boolean isDone = true;
        try {
            isDone = client.get(marker, false).isPresent();
            return isDone ? Optional.empty() : Optional.of(acquisition);
        } finally {
            if (isDone) {
                giveBack(client, ((Acquisition.Granted) acquisition).grant());
            }
        }
    }

    private Acquisition takeMarker(HoldfastClient client, LockRequest job) throws InterruptedException {
        long margin = Math.clamp(period.length().toMillis(), MIN_MARGIN.toMillis(), MAX_MARGIN.toMillis());
        return client.acquire(LockRequest.of(marker)
                .withTtl(period.remaining().plusMillis(margin))
                .withLabel(job.label()));
    }

    private static void giveBack(HoldfastClient client, Grant grant) throws InterruptedException {
        try {
            var unused = client.release(grant);
        } catch (HoldfastException e) {
            return; // its lease expires, and the caller has a more useful result or error
        }
    }
}
