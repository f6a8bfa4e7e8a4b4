package io.holdfast.cli.lock;

import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobResult;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import java.time.Duration;
import java.util.function.Consumer;

/** Tells the cluster about one start of a job. A failure of the record never changes the result of the job. */
final class RunRecord {
    /** For a command that is no job, such as that of an elected leader. */
    static final RunRecord NONE = new RunRecord("", Duration.ZERO, message -> {});

    private final String name;
    private final Duration expected;
    private final Consumer<String> warnings;

    /**
     * How a run has ended.
     *
     * @param exitCode that of this process
     * @param code what the record gets beside the result
     */
    record End(int exitCode, JobResult result, int code) {}

    /**
     * Prepares the record.
     *
     * @param expected how often the job must succeed; zero keeps the present setting
     */
    RunRecord(String name, Duration expected, Consumer<String> warnings) {
        this.name = name;
        this.expected = expected;
        this.warnings = warnings;
    }

    /** Acquires the lock of the job. The run begins with the grant. */
    Acquisition acquire(HoldfastClient client, LockRequest request, WaitingLine waiting) throws InterruptedException {
        return this == NONE
                ? client.acquire(request, waiting::show)
                : start(client).acquire(request, waiting::show);
    }

    /** Records the end of a run, before its lock is released. */
    void ended(HoldfastClient client, Grant grant, End end) throws InterruptedException {
        send(() -> start(client).ended(grant, end.result(), end.code()));
    }

    /** Records a start that never had the lock. */
    void endedWithoutLock(HoldfastClient client, JobResult result, int code) throws InterruptedException {
        send(() -> start(client).endedWithoutLock(result, code));
    }

    private JobStart start(HoldfastClient client) {
        return client.jobs().start(name, LeaseOptions.userAtHost(), expected);
    }

    private void send(TimedRequests.Requests report) throws InterruptedException {
        try {
            if (this != NONE) {
                report.send();
            }
        } catch (HoldfastException e) {
            // During an upgrade, each job would otherwise send a mail.
            if (!(e instanceof HoldfastException.FeatureLevelTooLow) || !expected.isZero()) {
                warnings.accept("this start is not recorded: " + e.getMessage());
            }
        }
    }
}
