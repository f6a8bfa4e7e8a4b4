package io.holdfast.core.jobs;

import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.LockName;

/**
 * A start of a job that waits for its lock or holds it. It ends with that wait or hold at the latest.
 *
 * @param name the job and its lock
 * @param owner the id of the one-shot owner
 * @param principal the principal for which it counts; can be empty
 * @param run its token is 0 while it waits
 */
record OpenRun(LockName name, String owner, String principal, RecordedRun run) {
    private static final int RECORD_BYTES = 200;

    boolean isWaiting() {
        return run.token() == 0;
    }

    /** {@return an upper estimate of its heap} Name and owner also count as a key. */
    long bytes() {
        return RECORD_BYTES
                + 3L * (HeapSizes.of(name.value()) + HeapSizes.of(owner))
                + HeapSizes.of(principal)
                + HeapSizes.of(run.host());
    }

    String stored() {
        return run.writeTo(
                        new StoredFields.Writer().add(name.value()).add(owner).add(principal))
                .stored();
    }

    static OpenRun read(String stored) {
        StoredFields in = new StoredFields(stored);
        return new OpenRun(new LockName(in.text()), in.text(), in.text(), RecordedRun.read(in));
    }
}
