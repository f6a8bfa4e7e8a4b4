package io.holdfast.jepsen.sim.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Limits;
import io.holdfast.jepsen.sim.raft.Snapshot;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The records of a lock table in a snapshot, as the product stores them in RocksDB.
 *
 * @param index the log index of the last entry that it contains
 * @param term the term of that entry
 * @param store the record about the whole store
 * @param records all other records
 * @param digest of the table when the snapshot was taken
 */
record TableSnapshot(long index, long term, StoreImage store, NavigableMap<ImageKey, Image> records, String digest)
        implements Snapshot {
    /** The snapshot of an empty table. */
    static final TableSnapshot NEW = new TableSnapshot(0, 0, StoreImage.NEW, Collections.emptyNavigableMap(), "");

    /** {@return the next snapshot: this one with all changes since} */
    TableSnapshot next(long atIndex, long atTerm, Changes changes, String newDigest) {
        NavigableMap<ImageKey, Image> all = new TreeMap<>(records);
        changes.present().forEach(image -> all.put(image.key(), image));
        changes.gone().forEach(all::remove);
        changes.forgotten().forEach(it -> all.subMap(it.from(), it.to()).clear());
        return new TableSnapshot(atIndex, atTerm, changes.store(), all, newDigest);
    }

    LockTable restore(Limits limits) {
        return LockTable.restore(limits, store, records.values());
    }
}
