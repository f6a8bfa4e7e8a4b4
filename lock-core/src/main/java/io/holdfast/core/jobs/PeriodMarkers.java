package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms.Period;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import java.util.Optional;

/**
 * Keeps hosts with version 0.8.0 and newer hosts from running the same period.
 *
 * <p>That version takes a period with a <i>marker</i>: a lock with a name such as {@code report@1d@2027-01-04T00:00}.
 * Such a lock takes the period for newer hosts too. In the other direction, a period that the record has taken looks
 * like a held marker to a client that asks for this name. No list shows that hold, because it is not stored.
 */
final class PeriodMarkers {
    /** A start can be this much before its scheduled time. */
    static final long EARLY_MILLIS = 10_000;

    // A marker lasts until the end of its period plus a margin. The margin is the length of the period, but within
    // these limits. A simulated marker needs the same TTL, because hosts calculate the start of the run from it.
    private static final long MIN_MARGIN_MILLIS = 60_000;
    private static final long MAX_MARGIN_MILLIS = 86_400_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private PeriodMarkers() {}

    /** {@return the marker of a period, if it can have one} */
    static Optional<LockName> nameOf(LockName job, Period period) {
        return Optional.of(job.value() + "@" + period.marker())
                .filter(it -> !period.marker().isEmpty() && Bounds.name(it).isEmpty())
                .map(LockName::new)
                .filter(LockName::isPeriodMarker);
    }

    static LockName jobOf(LockName marker) {
        String name = marker.value();
        return new LockName(name.substring(0, name.lastIndexOf('@', name.lastIndexOf('@') - 1)));
    }

    /**
     * {@return the simulated hold of a marker, if a run has taken its period} A period without a marker of its own,
     * such as that of a cron expression, makes all markers of the job look held until shortly before the period ends.
     */
    static Optional<HoldView> holdOf(LockName marker, JobRecord job, long nowMillis) {
        String period = marker.value().substring(job.name().value().length() + 1);
        return job.taken().latest().stream()
                .filter(it -> it.marker().isEmpty()
                        ? nowMillis + EARLY_MILLIS < it.endMillis() && !Timetable.isAhead(it.startMillis(), nowMillis)
                        : it.marker().equals(period))
                .findFirst()
                .map(it -> hold(marker, it, nowMillis));
    }

    private static HoldView hold(LockName marker, TakenPeriods.Taken taken, long nowMillis) {
        RecordedRun run = taken.run();
        long margin = Math.clamp(taken.endMillis() - taken.beginMillis(), MIN_MARGIN_MILLIS, MAX_MARGIN_MILLIS);
        long ttl = Math.min(taken.endMillis() - taken.startMillis() + margin, Bounds.MAX_TTL_NANOS / NANOS_PER_MILLI);
        long held = Math.clamp(nowMillis - run.startMillis(), 0, ttl);
        String result = switch (run.end()) {
            case SUCCESS, FINISHED -> "succeeded";
            case EXIT_CODE -> "failed with exit code " + run.code();
            default -> "no result";
        };
        return new HoldView(
                marker,
                new LeaseOwner.OneShot("record of jobs"),
                run.host(),
                new FencingToken(run.token()),
                0,
                ttl * NANOS_PER_MILLI,
                held * NANOS_PER_MILLI,
                (ttl - held) * NANOS_PER_MILLI,
                HoldTerms.PLAIN.withValue(result),
                Optional.empty(),
                false);
    }
}
