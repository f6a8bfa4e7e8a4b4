package io.holdfast.core.image;

import io.holdfast.core.model.RecordChecks;
import java.util.List;

/**
 * The changes of a lock table since the last call of {@code LockTable.takeChanges}. A snapshot is up to date after it
 * has stored the present records and deleted the others.
 *
 * @param store the record of the whole store, which replaces the previous one
 * @param present new and changed records, in the order of their keys
 * @param gone the keys of deleted records, in order; none of them is in {@code present}
 * @param firstFinished the records of finished requests with lower ordinals must be deleted
 * @param firstEnded the records of ended sessions with lower ordinals must be deleted
 * @param firstEvent the records of events with lower ordinals must be deleted
 */
public record Changes(
        StoreImage store,
        List<Image> present,
        List<ImageKey> gone,
        long firstFinished,
        long firstEnded,
        long firstEvent) {
    /** Copies lists that can change. Refuses ordinals below 1. */
    public Changes {
        RecordChecks.atLeast(1, firstFinished, "first ordinal");
        RecordChecks.atLeast(1, firstEnded, "first ordinal");
        RecordChecks.atLeast(1, firstEvent, "first ordinal");
        present = present instanceof ComputedList ? present : List.copyOf(present);
        gone = gone instanceof ComputedList ? gone : List.copyOf(gone);
    }
}
