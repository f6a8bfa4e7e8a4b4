package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import java.util.Optional;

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
     * @param errorOutput why it has failed; can be empty
     */
    record Report(
            LockName name,
            String principal,
            JobTerms terms,
            String owner,
            long token,
            RunEnd end,
            int code,
            String errorOutput)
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
     * Skips the starts of a job for a time. From feature level 14 on.
     *
     * @param name the job
     * @param durationMillis that time in ms; 0 ends a pause
     * @param nextMillis the first scheduled time after it; 0 if the sender does not know it
     */
    record Pause(LockName name, long durationMillis, long nextMillis) implements JobCommand {}

    /**
     * Ends the alert of a job. From feature level 14 on.
     *
     * @param name the job
     * @param nextMillis the next scheduled time; 0 if the sender does not know it
     */
    record Acknowledge(LockName name, long nextMillis) implements JobCommand {}

    /**
     * Deletes the record of a job. The end of a run that has begun creates it again.
     *
     * @param name the job
     */
    record Forget(LockName name) implements JobCommand {}

    /** {@return the bytes for the log} */
    default Bytes encode() {
        StoredFields.Writer out = new StoredFields.Writer().add(name().value());
        return new Bytes(
                switch (this) {
                    case Report it -> {
                        out.add("report")
                                .add(it.principal)
                                .add(it.terms.host())
                                .add(it.terms.expectedMillis())
                                .add(it.owner)
                                .add(it.token)
                                .add(it.end.name())
                                .add(it.code);
                        yield it.terms.featureLevel() == ReplayLevels.JOBS && it.errorOutput.isEmpty()
                                ? out.stored()
                                : out.storedWith(
                                        new StoredFields.Writer().add(it.terms).addLines(it.errorOutput));
                    }
                    case Expect it ->
                        out.add("expect").add(it.principal).add(it.everyMillis).stored();
                    case Pause it ->
                        out.add("pause")
                                .add(it.durationMillis)
                                .add(it.nextMillis)
                                .stored();
                    case Acknowledge it ->
                        out.add("acknowledge").add(it.nextMillis).stored();
                    case Forget _ -> out.add("forget").stored();
                });
    }

    /** {@return the command that {@link #encode} has written} */
    static JobCommand decode(Bytes bytes) {
        StoredFields in = new StoredFields(bytes.latin1());
        LockName name = new LockName(in.text());
        String kind = in.text();
        // A switch over strings would call hashCode, which replicated code must not.
        if (kind.equals("report")) {
            return report(name, in);
        } else if (kind.equals("expect")) {
            return new Expect(name, in.text(), in.number());
        } else if (kind.equals("pause")) {
            return new Pause(name, in.number(), in.number());
        } else if (kind.equals("acknowledge")) {
            return new Acknowledge(name, in.number());
        } else if (kind.equals("forget")) {
            return new Forget(name);
        }
        throw new IllegalArgumentException("unknown command for a job: " + kind);
    }

    private static Report report(LockName name, StoredFields in) {
        Optional<StoredFields> more = in.extension();
        String principal = in.text();
        JobTerms basic = new JobTerms(in.text(), in.number());
        return new Report(
                name,
                principal,
                more.map(StoredFields::terms).orElse(basic),
                in.text(),
                in.number(),
                RunEnd.valueOf(in.text()),
                (int) in.number(),
                more.map(StoredFields::lines).orElse(""));
    }
}
