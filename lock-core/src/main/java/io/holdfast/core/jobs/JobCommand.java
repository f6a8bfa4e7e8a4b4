package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;

/** A command of the {@link JobKeyspace}. The log contains its bytes. */
public sealed interface JobCommand {
    /** {@return the job} */
    LockName name();

    /**
     * Tells how a start has ended.
     *
     * @param name the job
     * @param principal the sender; can be empty
     * @param terms as in the acquire
     * @param owner the owner of the hold; empty if the start never had the lock
     * @param token the token of the hold; 0 if the start never had the lock
     * @param end how it has ended
     * @param code the exit code or the number of the signal; otherwise 0
     */
    record Report(LockName name, String principal, JobTerms terms, String owner, long token, RunEnd end, int code)
            implements JobCommand {}

    /**
     * Sets how often a job must succeed, also before its first start.
     *
     * @param name the job
     * @param principal the sender; can be empty
     * @param everyMillis that time in ms; 0 for never
     */
    record Expect(LockName name, String principal, long everyMillis) implements JobCommand {}

    /**
     * Deletes the record of a job. The end of a run that has begun creates it again.
     *
     * @param name the job
     */
    record Forget(LockName name) implements JobCommand {}

    /** {@return the bytes for the log} */
    default Bytes encode() {
        StoredFields.Writer out = new StoredFields.Writer().add(name().value());
        return new Bytes((switch (this) {
                    case Report it ->
                        out.add("report")
                                .add(it.principal)
                                .add(it.terms.host())
                                .add(it.terms.expectedMillis())
                                .add(it.owner)
                                .add(it.token)
                                .add(it.end.name())
                                .add(it.code);
                    case Expect it -> out.add("expect").add(it.principal).add(it.everyMillis);
                    case Forget _ -> out.add("forget");
                })
                .stored());
    }

    /** {@return the command that {@link #encode} has written} */
    static JobCommand decode(Bytes bytes) {
        StoredFields in = new StoredFields(bytes.latin1());
        LockName name = new LockName(in.text());
        String kind = in.text();
        if (kind.equals("expect")) {
            return new Expect(name, in.text(), in.number());
        }
        if (kind.equals("forget")) {
            return new Forget(name);
        }
        if (!kind.equals("report")) {
            throw new IllegalArgumentException("unknown command for a job: " + kind);
        }
        return new Report(
                name,
                in.text(),
                new JobTerms(in.text(), in.number()),
                in.text(),
                in.number(),
                RunEnd.valueOf(in.text()),
                (int) in.number());
    }
}
