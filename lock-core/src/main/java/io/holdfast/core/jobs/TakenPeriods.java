package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms.Period;
import io.holdfast.core.model.HeapSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The periods of a job that have had a run.
 *
 * <p>A period is taken if a run has started in it, by the clock of the host of that run. The latest runs are kept one
 * by one, so that a host whose clock is far ahead takes only its own period and not all before it.
 *
 * @param latest the latest runs that had a period, newest first
 * @param olderMillis the latest start of the runs before those; all periods up to it count as taken. 0 if there is none
 * @param unscheduledMillis the start time of the latest run whose client sent no period; 0 if there is none
 */
public record TakenPeriods(List<Taken> latest, long olderMillis, long unscheduledMillis) {
    static final TakenPeriods NONE = new TakenPeriods(List.of(), 0, 0);

    private static final int MAX_LATEST = 4;
    private static final int RECORD_BYTES = 80;
    private static final int TAKEN_BYTES = 112;

    /**
     * A period and its run.
     *
     * @param beginMillis as in {@link Period}
     * @param endMillis as in {@link Period}
     * @param startMillis as in {@link Period}
     * @param marker as in {@link Period}
     * @param run the run, with its result when it has ended
     */
    public record Taken(long beginMillis, long endMillis, long startMillis, String marker, RecordedRun run) {
        private boolean countsFor(Period period, String host) {
            // A run counts if it began in the period. A run that began just outside of it counts only if it is from
            // another host, whose clock can differ. A scheduler does not make the same start twice, so such a run of
            // the same host belongs to another scheduled time.
            return period.contains(startMillis)
                    || (Math.abs(startMillis - period.startMillis()) < period.toleranceMillis()
                            && !host.equals(run.host()));
        }

        private Taken with(RecordedRun other) {
            return new Taken(beginMillis, endMillis, startMillis, marker, other);
        }
    }

    /** Copies the list. */
    public TakenPeriods {
        latest = List.copyOf(latest);
    }

    /** {@return the run that has a period, if it is one of the latest} */
    Optional<RecordedRun> runOf(Period period, String host) {
        return latest.stream()
                .filter(it -> it.countsFor(period, host))
                .map(Taken::run)
                .findFirst();
    }

    /** {@return whether a start in this period must not run} */
    boolean excludes(Period period, String host, long nowMillis) {
        return runOf(period, host)
                .map(run -> !period.repeatsFailed() || run.end() == RunEnd.SUCCESS || run.end() == RunEnd.FINISHED)
                .orElseGet(() -> period.beginMillis() <= olderUnlessAhead(nowMillis)
                        || (period.marker().isEmpty() && period.contains(unscheduledMillis)));
    }

    private long olderUnlessAhead(long nowMillis) {
        return olderMillis == 0 || Timetable.isAhead(olderMillis, nowMillis) ? Long.MIN_VALUE : olderMillis;
    }

    /** {@return a copy in which a run has taken a period} */
    TakenPeriods with(Period period, RecordedRun run) {
        List<Taken> all = new ArrayList<>(latest);
        all.removeIf(it -> period.contains(it.startMillis));
        all.addFirst(new Taken(period.beginMillis(), period.endMillis(), period.startMillis(), period.marker(), run));
        long older = olderMillis;
        if (all.size() > MAX_LATEST) {
            long dropped = all.removeLast().startMillis;
            if (!Timetable.isAhead(dropped, run.startMillis())) {
                older = Math.max(dropped, olderUnlessAhead(run.startMillis()));
            }
        }
        return new TakenPeriods(all, older, unscheduledMillis);
    }

    TakenPeriods withUnscheduled(long startMillis) {
        return new TakenPeriods(latest, olderMillis, startMillis);
    }

    /**
     * {@return a copy in which the run with this token is replaced} If the new result says that the job never began,
     * the run is removed, so that another start can take its period.
     */
    TakenPeriods changed(long token, RecordedRun run) {
        List<Taken> all = latest.stream()
                .map(it -> it.run.token() == token ? it.with(run) : it)
                .filter(it -> !it.run.end().isOnlyCounted())
                .toList();
        return new TakenPeriods(all, olderMillis, unscheduledMillis);
    }

    long bytes() {
        return equals(NONE)
                ? 0
                : RECORD_BYTES
                        + latest.stream()
                                .mapToLong(it ->
                                        (long) TAKEN_BYTES + HeapSizes.of(it.marker) + HeapSizes.of(it.run.host()))
                                .sum();
    }

    StoredFields.Writer writeTo(StoredFields.Writer out) {
        out.add(latest.size());
        latest.forEach(it -> it.run.writeTo(
                out.add(it.beginMillis).add(it.endMillis).add(it.startMillis).add(it.marker)));
        return out.add(olderMillis).add(unscheduledMillis);
    }

    static TakenPeriods read(StoredFields in) {
        List<Taken> latest = new ArrayList<>();
        for (long left = in.number(); left > 0; left--) {
            latest.add(new Taken(in.number(), in.number(), in.number(), in.text(), RecordedRun.read(in)));
        }
        return new TakenPeriods(latest, in.number(), in.number());
    }
}
