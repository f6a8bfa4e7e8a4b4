package io.holdfast.core.image;

import java.util.List;

/**
 * The changes of a lock table since the last call of {@code LockTable.takeChanges}. A snapshot is up to date after it
 * has stored the present records and deleted the others.
 *
 * @param store the record of the whole store, which replaces the previous one
 * @param present new and changed records, in the order of their keys
 * @param gone the keys of deleted records, in order; none of them is in {@code present}
 * @param forgotten the records of the histories that must be deleted too
 */
public record Changes(StoreImage store, List<Image> present, List<ImageKey> gone, List<Range> forgotten) {
    /** Copies lists that can change. Leaves out empty ranges. */
    public Changes {
        present = present instanceof ComputedList ? present : List.copyOf(present);
        gone = gone instanceof ComputedList ? gone : List.copyOf(gone);
        forgotten = forgotten.stream().filter(it -> !it.from.equals(it.to)).toList();
    }

    /**
     * A range of keys.
     *
     * @param from the first key
     * @param to the key after the last one
     */
    public record Range(ImageKey from, ImageKey to) {}
}
