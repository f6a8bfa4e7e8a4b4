package io.holdfast.testing;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Limits;
import io.holdfast.server.ports.NodeKeyspaces;
import java.util.ArrayList;
import java.util.List;

/** The state of an {@link InMemoryHoldfast} at one moment; see {@link InMemoryHoldfast#restore}. Immutable. */
public final class InMemoryBackup {
    private final StoreImage store;
    private final List<Image> images = new ArrayList<>();

    InMemoryBackup(LockTable table) {
        store = table.takeChanges().store();
        table.images().forEach(images::add);
    }

    /** {@return the state of the backup, at a later log index} */
    LockTable at(long index) {
        return LockTable.restore(
                Limits.DEFAULT, store.at(Math.max(index, store.appliedIndex())), images, NodeKeyspaces.ALL);
    }
}
