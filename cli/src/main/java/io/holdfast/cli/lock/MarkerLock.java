package io.holdfast.cli.lock;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Claims a period of {@code --once-per} in a cluster below feature level 14, where the record of a job cannot store
 * periods.
 *
 * <p>A period is claimed while a second lock, the marker, is held. The marker is named {@code JOB@PERIOD}. Its name,
 * TTL and values are the same as in version 0.8.0, so that hosts of both versions exclude each other.
 *
 * <p>Usually a start acquires the marker before the lock of the job. With {@code --repeat-failed}, a run acquires the
 * marker only after it has succeeded, and before it releases the lock of the job.
 */
final class MarkerLock {
    private static final String UNFINISHED = "no result";
    private static final String SUCCEEDED = "succeeded";
    private static final String FAILED = "failed with exit code ";

    // A marker is held beyond the end of its period, so that a host whose clock is behind still finds it. This margin
    // is the length of one period, but within these limits.
    private static final long MIN_MARGIN_SECONDS = 60;
    private static final long MAX_MARGIN_SECONDS = 86_400;

    private final HoldfastClient client;
    private final LockRequest request;
    private final boolean repeatsFailed;

    MarkerLock(HoldfastClient client, LockRequest job, JobStart.Period period, boolean repeatsFailed) {
        long length = Duration.between(period.begin(), period.end()).toSeconds();
        this.client = client;
        this.repeatsFailed = repeatsFailed;
        this.request = LockRequest.of(job.name() + "@" + period.marker())
                .withOwner(Owner.random())
                .withLabel(job.label())
                .withTtl(Duration.between(period.start(), period.end())
                        .plusSeconds(Math.clamp(length, MIN_MARGIN_SECONDS, MAX_MARGIN_SECONDS)));
    }

    /**
     * Acquires the marker, unless failed runs are repeated, and skips the start if another run holds the marker. Must
     * be called before the lock of the job is requested.
     */
    void beforeAcquire() throws InterruptedException, RunRecord.Skipped {
        if (!repeatsFailed && client.acquire(request.withValue(UNFINISHED)) instanceof Acquisition.NotGranted no) {
            throw skipped(no.holder());
        }
    }

    /**
     * If failed runs are repeated, skips the start if another run has succeeded and holds the marker. Must be called
     * after the request for the lock of the job has been answered.
     */
    void afterAcquire() throws InterruptedException, RunRecord.Skipped {
        Optional<Holder> holder = repeatsFailed
                ? client.get(request.name(), false)
                        .flatMap(it -> it.holders().stream().findFirst())
                : Optional.empty();
        if (holder.isPresent()) {
            throw skipped(holder);
        }
    }

    /** Releases the marker if the command has not started, so that another start can run in this period. */
    void giveUp() throws InterruptedException {
        var unused = client.release(request.name(), request.owner(), OptionalLong.empty());
    }

    /** Records how the command has ended. */
    void ended(int exitCode) throws InterruptedException {
        if (!repeatsFailed) {
            String result = exitCode == 0 ? SUCCEEDED : FAILED + exitCode;
            var unused = client.holds().proclaim(request.name(), request.owner(), OptionalLong.empty(), result);
        } else if (exitCode == 0) {
            var unused = client.acquire(request.withValue(SUCCEEDED));
        }
    }

    private static RunRecord.Skipped skipped(Optional<Holder> marker) {
        return marker.filter(it -> it.terms().value().startsWith(FAILED))
                .map(it -> RunRecord.Skipped.afterFailure(
                        it.ownerDescription(), it.terms().value().substring("failed with ".length())))
                .orElseGet(() -> new RunRecord.Skipped("another run has this period", false));
    }
}
