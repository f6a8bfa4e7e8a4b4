package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.LockName;
import java.util.Optional;

/**
 * A start of a job that waits for its lock or holds it. It ends with that wait or hold at the latest.
 *
 * @param lock its lock
 * @param owner the id of the one-shot owner
 * @param principal the principal for which it counts; can be empty
 * @param run its token is 0 while it waits
 * @param terms those of the acquire; empty if they have only the fields of feature level 13
 */
record OpenRun(LockName lock, String owner, String principal, RecordedRun run, Optional<JobTerms> terms) {
    private static final int RECORD_BYTES = 200;
    private static final int TERMS_BYTES = 250;

    OpenRun {
        terms = terms.filter(it -> it.featureLevel() >= FeatureLevel.SCHEDULED_JOBS);
    }

    LockName job() {
        return terms.flatMap(JobTerms::name).orElse(lock);
    }

    Optional<JobTerms.Period> period() {
        return terms.flatMap(JobTerms::period);
    }

    boolean isWaiting() {
        return run.token() == 0;
    }

    /** {@return whether it holds its lock, has a time limit, and has not reached it} */
    boolean isWithinTimeLimit(long nowMillis) {
        long limit = terms.map(JobTerms::maxTimeMillis).orElse(0L);
        return !isWaiting() && limit > 0 && nowMillis - run.startMillis() <= limit;
    }

    OpenRun with(String otherOwner, RecordedRun other) {
        return new OpenRun(lock, otherOwner, principal, other, terms);
    }

    /** {@return an upper estimate of its heap} The names and the owner also count as keys. */
    long bytes() {
        long ofPeriod = period().map(it -> HeapSizes.of(it.schedule() + it.zone() + it.marker()))
                .orElse(0);
        return RECORD_BYTES
                + 3L * (HeapSizes.of(lock.value()) + HeapSizes.of(owner))
                + HeapSizes.of(principal)
                + HeapSizes.of(run.host())
                + (terms.isEmpty()
                        ? 0
                        : TERMS_BYTES + 2L * HeapSizes.of(job().value()) + HeapSizes.of(run.host()) + ofPeriod);
    }

    String stored() {
        StoredFields.Writer out = run.writeTo(
                new StoredFields.Writer().add(lock.value()).add(owner).add(principal));
        return terms.map(it -> out.storedWith(new StoredFields.Writer().add(it)))
                .orElseGet(out::stored);
    }

    static OpenRun read(String stored) {
        StoredFields in = new StoredFields(stored);
        return new OpenRun(
                new LockName(in.text()),
                in.text(),
                in.text(),
                RecordedRun.read(in),
                in.extension().map(StoredFields::terms));
    }
}
