package io.holdfast.cli.lock;

import io.holdfast.client.Holder;
import java.time.Duration;
import java.util.Optional;

/**
 * Tells from the markers of a job whether one start of it is skipped, and whether that must be reported.
 *
 * <p>The TTL of a marker is the time from the start of its run to the end of the period, plus a margin. So it shows
 * when that run began by the clock of its own host, and two starts can be compared however much the clocks differ. All
 * versions must calculate it in the same way.
 */
final class PeriodMarkers {
    /** The TTL of a marker whose command has not started. It is shorter than each margin. */
    static final Duration RESERVATION_TTL = Duration.ofSeconds(10);

    // A marker lasts for one more period, within these limits, for hosts whose clocks are behind.
    private static final Duration MIN_MARGIN = Duration.ofMinutes(1);
    private static final Duration MAX_MARGIN = Duration.ofDays(1);

    // The hosts may differ by a quarter of the period when they make the same scheduled start, within these limits.
    private static final Duration MIN_SPREAD = Duration.ofSeconds(10);
    private static final Duration MAX_SPREAD = Duration.ofMinutes(5);

    /** If equal times on two clocks are further apart, they are two starts, as when summer time ends. */
    private static final Duration MAX_SKEW = Duration.ofMinutes(30);

    private final JobPeriod period;

    /**
     * The run because of which a start is skipped.
     *
     * @param marker its hold of the marker
     * @param age how long before the skipped start it began
     * @param isSameStart whether both are the same scheduled start, so that nothing is lost
     */
    record OtherRun(Holder marker, Duration age, boolean isSameStart) {}

    /** Reads the markers of the job. */
    interface Reader {
        Optional<Holder> markerOf(JobPeriod period) throws InterruptedException;
    }

    PeriodMarkers(JobPeriod period) {
        this.period = period;
    }

    /** {@return the TTL of the marker once this start has used the period} */
    Duration ttl() {
        return period.remaining().plus(margin());
    }

    /** {@return whether the command of this marker has not started yet} */
    static boolean isReservation(Holder marker) {
        return marker.ttl().compareTo(MIN_MARGIN) <= 0;
    }

    /**
     * {@return the run that has the marker of this period}
     *
     * @param waited the time since this start
     * @param isOwnHost whether this host has taken the marker; its scheduler does not make a start twice
     */
    OtherRun inThisPeriod(Holder marker, Duration waited, boolean isOwnHost) {
        Duration held = marker.held().minus(waited);
        if (held.compareTo(MAX_SKEW) > 0 && held.compareTo(ageByClocks(marker, period)) > 0) {
            return new OtherRun(marker, held, false);
        }
        Duration age = isReservation(marker) ? held : ageByClocks(marker, period);
        Duration spread = isOwnHost ? MIN_SPREAD : clamp(period.length().dividedBy(4), MIN_SPREAD, MAX_SPREAD);
        // A start is not lost if a later one has run the job, and a reservation can be younger than this start.
        return new OtherRun(marker, age, age.compareTo(spread) <= 0);
    }

    /**
     * {@return a run that began at almost the same time, but on the other side of a border of the period}. Usually a
     * host is late for a start just before the border. That is not certain, so the skipped start is reported.
     */
    Optional<OtherRun> acrossBorder(Reader reader) throws InterruptedException {
        Duration spread = clamp(period.length().dividedBy(10), Duration.ZERO, MAX_SPREAD);
        Optional<JobPeriod> neighbour = period.neighbourWithin(spread);
        if (neighbour.isEmpty()) {
            return Optional.empty();
        }
        return reader.markerOf(neighbour.get())
                .filter(marker -> !isReservation(marker))
                .map(marker -> new OtherRun(marker, ageByClocks(marker, neighbour.get()), false))
                .filter(run -> run.age().abs().compareTo(spread) <= 0);
    }

    private Duration ageByClocks(Holder marker, JobPeriod itsPeriod) {
        return marker.ttl().minus(margin()).minus(itsPeriod.remaining());
    }

    private Duration margin() {
        return clamp(period.length(), MIN_MARGIN, MAX_MARGIN);
    }

    private static Duration clamp(Duration value, Duration least, Duration most) {
        return Duration.ofMillis(Math.clamp(value.toMillis(), least.toMillis(), most.toMillis()));
    }
}
