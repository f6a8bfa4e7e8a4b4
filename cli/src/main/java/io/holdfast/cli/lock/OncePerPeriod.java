package io.holdfast.cli.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.lock.PeriodMarkers.OtherRun;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.LocalTimes;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets only one of the runs of a period start its command. Used by one thread, for one run.
 *
 * <p>A period is taken while its <i>marker</i> exists: a second lock with the name {@code NAME@PERIOD}. Usually a run
 * reserves the marker with a short lease, takes the lock of the job, and extends the marker beyond the period directly
 * before the command starts. So the command runs at most once, and a run that fails earlier leaves the period open. If
 * a failed command is repeated, the runs wait for the lock of the job, and the first one that succeeds takes the marker
 * before it releases that lock. The value of the marker says how its run has ended.
 */
final class OncePerPeriod {
    private static final int MAX_NAME_BYTES = 512;
    private static final long MAX_PAUSE_MILLIS = 1_000;

    // Values of a marker.
    private static final String UNFINISHED = "no result";
    private static final String SUCCEEDED = "succeeded";
    private static final String FAILED = "failed with exit code ";

    private final JobPeriod period;
    private final PeriodMarkers markers;
    private final LockRequest job;
    private final boolean repeatsFailed;
    private final String owner = UUID.randomUUID().toString();
    private final long startNanos = System.nanoTime();

    private @Nullable Grant reservation;
    private @Nullable Thread renewing;
    private boolean holdsJob;
    private boolean mayBeUsed;
    private boolean hasRecordedSuccess;

    /** Why a start is skipped. */
    enum Cause {
        /** The other run is the same scheduled start, so that no start is lost. */
        SAME_START,
        /** The other run is another start. */
        OTHER_START,
        /** The other run has ended, and not with a success. */
        FAILED_RUN
    }

    /** Another run has the period. The message says which. */
    static final class Skipped extends Exception {
        private static final long serialVersionUID = 1;

        private final Cause cause;

        private Skipped(String message, Cause cause) {
            super(message);
            this.cause = cause;
        }

        Cause cause() {
            return cause;
        }
    }

    OncePerPeriod(JobPeriod period, LockRequest job, boolean repeatsFailed) {
        this.period = period;
        this.markers = new PeriodMarkers(period);
        this.job = job;
        this.repeatsFailed = repeatsFailed;
        int most = MAX_NAME_BYTES - 1 - period.id().length();
        int bytes = job.name().getBytes(UTF_8).length;
        if (bytes > most) {
            throw CommandFailure.usage(
                    "name", "NAME has " + bytes + " bytes; with --once-per, it can have at most " + most);
        }
    }

    /** {@return the answer to the request for the lock of the job}. The caller must call {@link #end} in any case. */
    Acquisition acquire(HoldfastClient client, RunRecord record, WaitingLine waiting)
            throws InterruptedException, Skipped {
        if (!repeatsFailed) {
            reserve(client);
            return record.acquire(client, job, waiting);
        }
        // After the period, the marker can have expired.
        Duration wait = job.maxWait().compareTo(period.remaining()) < 0 ? job.maxWait() : period.remaining();
        Acquisition acquisition = record.acquire(client, job.withMaxWait(wait), waiting);
        if (acquisition instanceof Acquisition.NotGranted) {
            // The holder can be a run of another period, so only the marker shows that this one is done.
            requireNoMarker(client);
        }
        return acquisition;
    }

    /** Uses the period for the command, which starts next. The caller holds the lock of the job. */
    void begin(HoldfastClient client) throws InterruptedException, Skipped {
        holdsJob = true;
        if (repeatsFailed) {
            requireNoMarker(client);
        }
        Optional<OtherRun> neighbour = markers.acrossBorder(other -> read(client, other));
        // A scheduler does not make a start twice, so a run of this host was another start.
        if (neighbour.isPresent() && !isOwnHost(neighbour.get().marker())) {
            requireNoFailure(client, neighbour.get().marker());
            throw skipped(neighbour.get());
        }
        while (reservation != null) {
            stopRenewing();
            mayBeUsed = true;
            OptionalLong token = OptionalLong.of(reservation.token());
            if (client.renew(name(period), owner, token, Optional.of(markers.ttl())) instanceof Renewal.Renewed) {
                return;
            }
            mayBeUsed = false;
            reservation = null;
            reserve(client); // it has expired, as during a failure of the network
        }
    }

    /** Records how the command has ended. The caller still holds the lock of the job, unless it has lost it. */
    void ended(HoldfastClient client, int exitCode) throws InterruptedException {
        if (!repeatsFailed) {
            String result = exitCode == 0 ? SUCCEEDED : FAILED + exitCode;
            var unused = client.holds().proclaim(name(period), new Owner.OneShot(owner), OptionalLong.empty(), result);
        } else if (exitCode == 0) {
            var unused = takeMarker(client, markers.ttl(), SUCCEEDED);
            hasRecordedSuccess = true;
        } else if (hasRecordedSuccess) { // the release has shown that the lock was lost
            var unused = client.release(name(period), new Owner.OneShot(owner), OptionalLong.empty());
        }
    }

    /** Opens the period again if the command has not started, so that another run may try. */
    void end(HoldfastClient client, boolean hasStarted, Consumer<String> messages) throws InterruptedException {
        stopRenewing();
        if (reservation == null || hasStarted) {
            return;
        }
        try {
            var unused = client.release(reservation);
        } catch (HoldfastException e) {
            if (mayBeUsed) { // otherwise its short lease expires
                messages.accept("the command has not started, but its period may count as used;"
                        + " to run it in this period, leave out --once-per");
            }
        }
    }

    /** Takes the marker with a short lease. If another run has done that, waits to see whether its command starts. */
    private void reserve(HoldfastClient client) throws InterruptedException, Skipped {
        for (long pause = 20; ; pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
            switch (takeMarker(client, PeriodMarkers.RESERVATION_TTL, UNFINISHED)) {
                case Acquisition.Granted it -> {
                    reservation = it.grant();
                    renewing = Thread.ofPlatform()
                            .daemon()
                            .name("holdfast-reservation")
                            .start(() -> renew(client, it.grant()));
                    return;
                }
                case Acquisition.NotGranted no -> {
                    Holder marker = no.holder()
                            .orElseThrow(() -> new Skipped("skipped: another run has this period", Cause.OTHER_START));
                    // A reservation that has been renewed belongs to a run that waits for the lock of the job.
                    if (!PeriodMarkers.isReservation(marker)
                            || marker.held().compareTo(marker.ttl().multipliedBy(2)) > 0) {
                        requireNoFailure(client, marker);
                        throw skipped(marker);
                    }
                }
            }
            Thread.sleep(pause);
        }
    }

    /**
     * Renews the reservation until this thread is interrupted; {@link #begin} notices a loss. A {@code KeepAlive} would
     * send the short TTL with each renewal, and one that arrives late would shorten the extended marker.
     */
    private void renew(HoldfastClient client, Grant reserved) {
        try {
            while (true) {
                Thread.sleep(PeriodMarkers.RESERVATION_TTL.dividedBy(3));
                try {
                    var unused =
                            client.renew(reserved.name(), owner, OptionalLong.of(reserved.token()), Optional.empty());
                } catch (HoldfastException e) {
                    // The next try can reach a new leader.
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void stopRenewing() {
        if (renewing != null) {
            renewing.interrupt();
            renewing = null;
        }
    }

    private Acquisition takeMarker(HoldfastClient client, Duration ttl, String value) throws InterruptedException {
        return client.acquire(LockRequest.of(name(period))
                .withOwner(new Owner.OneShot(owner))
                .withTtl(ttl)
                .withValue(value)
                .withLabel(job.label()));
    }

    /** Returns if the run of a marker still waits, runs, or has succeeded. */
    private void requireNoFailure(HoldfastClient client, Holder marker) throws InterruptedException, Skipped {
        String result = marker.terms().value();
        if (result.equals(UNFINISHED)) {
            if (PeriodMarkers.isReservation(marker) || isRunning(client, marker)) {
                return;
            }
            // A run records its result before it releases the lock, so the result can have arrived meanwhile.
            result = holders(client, marker.name())
                    .map(it -> it.terms().value())
                    .findFirst()
                    .orElse(UNFINISHED);
        }
        if (result.equals(UNFINISHED) || result.startsWith(FAILED)) {
            throw new Skipped(
                    "skipped: the run of this period by " + InvisibleCharacters.escape(marker.ownerDescription())
                            + " has "
                            + (result.equals(UNFINISHED)
                                    ? "ended without a result"
                                    : InvisibleCharacters.escape(result))
                            + ". To run the job again, leave out --once-per; for retries, give all starts --repeat-failed",
                    Cause.FAILED_RUN);
        }
    }

    private boolean isRunning(HoldfastClient client, Holder marker) throws InterruptedException {
        long own = holdsJob && job.label().equals(marker.ownerLabel()) ? 1 : 0;
        return holders(client, job.name())
                        .filter(it -> it.ownerLabel().equals(marker.ownerLabel()))
                        .count()
                > own;
    }

    private static Stream<Holder> holders(HoldfastClient client, String lock) throws InterruptedException {
        return client.get(lock, false).stream().flatMap(it -> it.holders().stream());
    }

    private void requireNoMarker(HoldfastClient client) throws InterruptedException, Skipped {
        Optional<Holder> marker = read(client, period);
        if (marker.isPresent()) {
            requireNoFailure(client, marker.get());
            throw skipped(marker.get());
        }
    }

    private Optional<Holder> read(HoldfastClient client, JobPeriod of) throws InterruptedException {
        return holders(client, name(of)).findFirst();
    }

    private String name(JobPeriod of) {
        return job.name() + "@" + of.id();
    }

    private Skipped skipped(Holder marker) {
        return skipped(markers.inThisPeriod(marker, waited(), isOwnHost(marker)));
    }

    private boolean isOwnHost(Holder marker) {
        return marker.ownerLabel().equals(job.label()) && job.label().equals(LeaseOptions.userAtHost());
    }

    private Skipped skipped(OtherRun other) {
        if (other.isSameStart()) {
            return new Skipped("another run has this period", Cause.SAME_START);
        }
        String label = other.marker().ownerDescription();
        Duration age = other.age();
        return new Skipped(
                "skipped: " + (label.isEmpty() ? "another host" : InvisibleCharacters.escape(label))
                        + " started this job at "
                        + LocalTimes.text(Instant.now().minus(waited()).minus(age)) + ", "
                        + Durations.text(age.abs()) + (age.isNegative() ? " after" : " before")
                        + " this start (marker "
                        + InvisibleCharacters.showName(other.marker().name())
                        + "). To run it again, leave out --once-per. If both starts are scheduled, set TZ to the zone"
                        + " of the schedule, and --once-per to at most the time between them",
                Cause.OTHER_START);
    }

    private Duration waited() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }
}
