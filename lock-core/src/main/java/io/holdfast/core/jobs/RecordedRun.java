package io.holdfast.core.jobs;

/**
 * One run of a job. Times are those of the leader's wall clock, in ms since 1970.
 *
 * @param host the user and host that ran it
 * @param token its fencing token; 0 if it has failed before it asked for the lock
 * @param startMillis when it got its lock
 * @param endMillis when it ended, not before its start; 0 while it runs
 * @param end how it ended
 * @param code the exit code or the number of the signal; otherwise 0
 */
public record RecordedRun(String host, long token, long startMillis, long endMillis, RunEnd end, int code) {
    static RecordedRun started(String host, long token, long nowMillis) {
        return new RecordedRun(host, token, nowMillis, 0, RunEnd.RUNNING, 0);
    }

    RecordedRun ended(RunEnd how, int withCode, long nowMillis) {
        return new RecordedRun(host, token, startMillis, Math.max(startMillis, nowMillis), how, withCode);
    }

    RecordedRun withToken(long other) {
        return new RecordedRun(host, other, startMillis, endMillis, end, code);
    }

    RecordedRun withHost(String other) {
        return new RecordedRun(other, token, startMillis, endMillis, end, code);
    }

    StoredFields.Writer writeTo(StoredFields.Writer out) {
        return out.add(host)
                .add(token)
                .add(startMillis)
                .add(endMillis)
                .add(end.name())
                .add(code);
    }

    static RecordedRun read(StoredFields in) {
        return new RecordedRun(
                in.text(), in.number(), in.number(), in.number(), RunEnd.valueOf(in.text()), (int) in.number());
    }
}
