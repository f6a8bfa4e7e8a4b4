package io.holdfast.etcd.keyspace;

import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.keyspace.EtcdState.Place;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;

/** Tells from the stored keys which recipe their clients follow. The result is only for diagnosis. */
final class KeyRecipes {
    private static final int MAX_EXAMINED_KEYS = 20;

    private KeyRecipes() {}

    /** {@return whether a key is that of a mutex, and has an older key in its queue} A candidate has a value. */
    static boolean blocksThread(EtcdState state, StoredKeyValue stored) {
        if (stored.getRole() != Role.QUEUE_KEY
                || stored.getIsUntested()
                || !stored.getKv().getValue().isEmpty()) {
            return false;
        }
        Place place = Place.of(stored);
        return state.queue(LockKeyNames.lockOf(place.key(), Role.QUEUE_KEY)).lower(place) != null;
    }

    /** {@return a description of a key at or directly below a name that is no request for its lock} */
    static Optional<String> unknownUse(EtcdState state, LockName name) {
        String lock = Bytes.encodeUtf8(name.value());
        StoredKeyValue same = state.key(lock);
        if (same != null && same.getRole() == Role.DATA && same.getKv().getLease() == 0) {
            return Optional.of("the etcd key " + name + " has no lease, so it is not a lock");
        }
        // A stream would first count all keys of the range.
        Iterator<Map.Entry<String, StoredKeyValue>> below =
                state.keys(KeyRange.prefix(lock + "/")).entrySet().iterator();
        for (int i = 0; i < MAX_EXAMINED_KEYS && below.hasNext(); i++) {
            Map.Entry<String, StoredKeyValue> key = below.next();
            if (key.getValue().getRole() == Role.SINGLE_KEY && key.getKey().lastIndexOf('/') == lock.length()) {
                return Optional.of("the etcd key " + Bytes.decodeUtf8(key.getKey())
                        + " does not end with its lease, so it is a lock of its own");
            }
        }
        return Optional.empty();
    }
}
