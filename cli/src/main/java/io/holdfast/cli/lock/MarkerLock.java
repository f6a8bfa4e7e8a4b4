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
 * Takes a period of {@code --once-per} in a cluster below feature level 14, whose record knows no periods.
 *
 * <p>A period is taken while a second lock with the name {@code JOB@PERIOD} is held. Its name, TTL and values are those
 * of version 0.8.0, so that hosts of both versions exclude each other. Usually a start takes it first. If failed runs
 * are repeated, a run takes it after its success, before it releases the lock of the job.
 */
final class MarkerLock {
    private static final String UNFINISHED = "no result";
    private static final String SUCCEEDED = "succeeded";
    private static final String FAILED = "failed with exit code ";

    // A marker lasts for one more period, within these limits, for hosts whose clocks are behind.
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

    /** Is called before the request for the lock of the job. */
    void beforeAcquire() throws InterruptedException, RunRecord.Skipped {
        if (!repeatsFailed && client.acquire(request.withValue(UNFINISHED)) instanceof Acquisition.NotGranted no) {
            throw skipped(no.holder());
        }
    }

    /** Is called after the answer to that request. */
    void afterAcquire() throws InterruptedException, RunRecord.Skipped {
        Optional<Holder> holder = repeatsFailed
                ? client.get(request.name(), false)
                        .flatMap(it -> it.holders().stream().findFirst())
                : Optional.empty();
        if (holder.isPresent()) {
            throw skipped(holder);
        }
    }

    /** Opens the period again, because the command has not started. */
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
