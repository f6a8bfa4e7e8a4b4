package io.holdfast.support.port;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limits;
import java.util.List;
import java.util.Map;

/** Creates lock tables that have the newest feature level before their first log entry. */
public final class ServedTable {
    private ServedTable() {}

    /** {@return an empty table} */
    public static LockTable with(List<KeyspaceType> keyspaces) {
        StoreImage.Memory unused = StoreImage.Memory.UNUSED;
        StoreImage empty =
                new StoreImage(0, 0, 0, 0, FeatureLevel.NEWEST, unused, unused, StoreImage.Events.NONE, Map.of());
        return LockTable.restore(Limits.DEFAULT, empty, List.of(), keyspaces);
    }
}
