package io.holdfast.jepsen.health;

import java.util.List;

/**
 * What was said about the health of the cluster during a run. Times are in ns since the history began.
 *
 * @param ready the times in which a node reported that it is ready
 * @param attempts the acquires that were sent to single nodes
 * @param diagnoses the runs of {@code holdfast doctor}
 */
public record HealthRecord(List<ReadySpan> ready, List<NodeAttempt> attempts, List<Diagnosis> diagnoses) {
    /** Nothing is known. */
    public static final HealthRecord UNKNOWN = new HealthRecord(List.of(), List.of(), List.of());

    /** Copies the lists. */
    public HealthRecord {
        ready = List.copyOf(ready);
        attempts = List.copyOf(attempts);
        diagnoses = List.copyOf(diagnoses);
    }

    /**
     * A time in which a node answered each request for {@code /readyz} with status 200.
     *
     * @param node its name
     * @param fromNanos the first answer
     * @param untilNanos the last request
     */
    public record ReadySpan(String node, long fromNanos, long untilNanos) {}

    /**
     * An acquire of a free lock at one node.
     *
     * @param node its name
     * @param askedNanos when it was sent
     * @param endedNanos when it ended
     * @param failure why the lock was not granted; empty if it was
     */
    public record NodeAttempt(String node, long askedNanos, long endedNanos, String failure) {}

    /**
     * A run of {@code holdfast doctor}.
     *
     * @param atNanos when it ended
     * @param fault the fault that it must notice; empty if all faults were repaired
     * @param exitCode its exit code
     * @param output what it printed
     */
    public record Diagnosis(long atNanos, String fault, int exitCode, String output) {}
}
