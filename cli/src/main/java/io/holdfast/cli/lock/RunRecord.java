package io.holdfast.cli.lock;

import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.output.JobText;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import io.holdfast.client.JobResult;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells the cluster about one start of a job, and learns whether it is skipped. A failed report never changes the
 * result of the job. Used by one thread at a time.
 */
final class RunRecord {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    private final HoldfastClient client;
    private final Terms terms;
    private final Consumer<String> warnings;
    private JobStart start;
    private @Nullable MarkerLock marker;

    /**
     * What a start says about its job.
     *
     * @param expected how often the job must succeed; zero keeps the present setting
     * @param repeatsFailed whether the start runs also if the run of its period has failed
     */
    record Terms(
            String name,
            Duration expected,
            Optional<Duration> maxTime,
            Optional<JobStart.Period> period,
            boolean repeatsFailed) {}

    /**
     * How a run has ended.
     *
     * @param exitCode that of this process
     * @param code what the record gets beside the result
     */
    record End(int exitCode, JobResult result, int code) {}

    /** The job is paused, or another run has the period. The message says which. */
    static final class Skipped extends Exception {
        private static final long serialVersionUID = 1;

        private final boolean hasFailed;

        Skipped(String why, boolean hasFailed) {
            super("skipped: " + why);
            this.hasFailed = hasFailed;
        }

        static Skipped afterFailure(String host, String result) {
            return new Skipped(
                    InvisibleCharacters.escape("the run of this period on " + host + " has failed (" + result + ")")
                            + "; to run the job again, add --repeat-failed",
                    true);
        }

        /** {@return whether the run that has the period has failed} */
        boolean hasFailed() {
            return hasFailed;
        }
    }

    /** Prepares the record. Sends nothing. */
    RunRecord(HoldfastClient client, Terms terms, Consumer<String> warnings) {
        this.client = client;
        this.terms = terms;
        this.warnings = warnings;
        this.start = terms.period()
                .map(it -> withoutPeriod().withPeriod(it, terms.repeatsFailed()))
                .orElseGet(this::withoutPeriod);
    }

    private JobStart withoutPeriod() {
        JobStart plain = client.jobs().start(terms.name(), LeaseOptions.userAtHost(), terms.expected());
        return terms.maxTime().map(plain::withMaxTime).orElse(plain);
    }

    /** Acquires the lock of the job. The run begins with the grant. */
    Acquisition acquire(LockRequest request, WaitingLine waiting) throws InterruptedException, Skipped {
        if (terms.period().isPresent() || !terms.expected().isZero()) {
            JobStart.Forecast forecast = start.forecast();
            forecast.job().ifPresent(this::warnOfOtherSchedule);
            Optional<JobStart.Period> marked =
                    terms.period().filter(it -> !it.marker().isEmpty());
            if (!forecast.hasPeriods() && marked.isPresent() && request.name().equals(terms.name())) {
                start = withoutPeriod();
                MarkerLock own = new MarkerLock(client, request, marked.get(), terms.repeatsFailed());
                own.beforeAcquire();
                marker = own;
            }
        }
        Acquisition answer = start.acquire(request, waiting::show);
        if (answer instanceof Acquisition.NotGranted) {
            requireOpenMarker();
            requireNotSkipped();
        }
        return answer;
    }

    /**
     * Skips this start if it uses a {@link MarkerLock} and another run has succeeded in its period. Below feature level
     * 14, a start with {@code --repeat-failed} can find that out only after it has waited for the lock.
     */
    void requireOpenMarker() throws InterruptedException, Skipped {
        if (marker != null) {
            marker.afterAcquire();
        }
    }

    private void requireNotSkipped() throws InterruptedException, Skipped {
        JobStart.Forecast forecast = start.forecast();
        if (!forecast.isSkipped()) {
            return;
        }
        Optional<String> pause = forecast.job().flatMap(JobInfo::pausedUntil).map(JobText::time);
        if (pause.isPresent()) {
            throw new Skipped("the job is paused until " + pause.get(), false);
        }
        JobInfo.Run other = forecast.otherRun().orElseThrow(() -> new Skipped("another run has this period", false));
        throw other.result().isFailure()
                ? Skipped.afterFailure(other.host(), JobText.result(other))
                : new Skipped(
                        InvisibleCharacters.escape(other.host()) + " started the run of this period at "
                                + JobText.time(other.start()),
                        false);
    }

    /**
     * Warns if this start changes the recorded schedule of the job. That can mean that two different jobs use one name,
     * and then a success of one job hides a failure of the other.
     */
    private void warnOfOtherSchedule(JobInfo job) {
        boolean replacesPeriods = terms.period()
                .filter(it -> job.schedule().isEmpty()
                        ? it.grace().isPositive() && job.expectedEvery().isPresent()
                        : !it.schedule().equals(job.schedule()) || !it.zone().equals(job.zone()))
                .isPresent();
        Optional<Duration> expected = Optional.of(terms.expected()).filter(Duration::isPositive);
        if (replacesPeriods
                || (expected.isPresent() && job.expectedEvery().isPresent() && !expected.equals(job.expectedEvery()))) {
            String now = JobText.schedule(
                    terms.period().map(JobStart.Period::schedule).orElse(""),
                    terms.period().map(JobStart.Period::zone).orElse(""),
                    expected);
            warnings.accept("this start changes the schedule from '" + JobText.schedule(job) + "' to '" + now
                    + "'. If these are two jobs, give each its own name; with the same --lock they exclude each other");
        }
    }

    /** Records the end of a run, before its lock is released. Tries until the lease ends. */
    void ended(Grant grant, End end, String errorOutput) throws InterruptedException {
        while (true) {
            try {
                start.ended(grant, end.result(), end.code(), end.result().isFailure() ? errorOutput : "");
                break;
            } catch (HoldfastException e) {
                if (!(e instanceof HoldfastException.Unavailable)
                        || grant.remaining().isZero()) {
                    warnings.accept("the end of this run is not recorded: " + e.getMessage());
                    break;
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }
        endMarker(end);
    }

    /** Records a start that never had the lock. */
    void endedWithoutLock(JobResult result, int code) throws InterruptedException {
        endMarker(new End(0, JobResult.NO_LOCK, 0));
        try {
            start.endedWithoutLock(result, code);
        } catch (HoldfastException e) {
            warnings.accept("this start is not recorded: " + e.getMessage());
        }
    }

    private void endMarker(End end) throws InterruptedException {
        try {
            if (marker != null && (end.result() == JobResult.NO_LOCK || end.result() == JobResult.SKIPPED)) {
                marker.giveUp();
            } else if (marker != null) {
                marker.ended(end.exitCode());
            }
        } catch (HoldfastException e) {
            warnings.accept("other hosts do not know how this start has ended: " + e.getMessage());
        }
    }
}
