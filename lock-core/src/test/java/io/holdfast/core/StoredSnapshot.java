package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Limits;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A snapshot as it is stored on disk: a sorted map that is updated only with changes. */
final class StoredSnapshot {
    final NavigableMap<ImageKey, Image> records = new TreeMap<>();
    StoreImage store = StoreImage.NEW;

    /** Applies changes. Each deleted key must exist, because a record that was never saved is not deleted. */
    void write(Changes changes) {
        store = changes.store();
        changes.gone()
                .forEach(key ->
                        assertThat(records.remove(key)).as("missing: %s", key).isNotNull());
        changes.present().forEach(image -> records.put(image.key(), image));
        changes.forgotten().forEach(it -> forget(it.from(), it.to()));
    }

    /** As after a failed write: replaces everything with the complete state. */
    void rewrite(LockTable table) {
        records.clear();
        store = table.takeChanges().store();
        table.images().forEach(image -> records.put(image.key(), image));
    }

    LockTable restore(Limits limits) {
        return restore(limits, List.of());
    }

    LockTable restore(Limits limits, List<KeyspaceType> keyspaces) {
        return LockTable.restore(limits, store, records.values(), keyspaces);
    }

    private void forget(ImageKey from, ImageKey to) {
        records.subMap(from, to).clear();
    }
}
