package io.holdfast.etcd.keyspace;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Optional;

/** Translates between keys, and the names of locks and owners in the lock table. */
final class LockKeyNames {
    /** The last segment of the queue key follows. */
    private static final String QUEUE_OWNER = "etcd:";

    /** The lease with which the single key was created follows. */
    private static final String SINGLE_OWNER = "etcd-key:";

    private LockKeyNames() {}

    /** {@return what a key becomes if a txn creates it with a lease, on the condition that it is missing} */
    static Role roleOfNew(String key, long lease) {
        int slash = key.lastIndexOf('/');
        String segment = key.substring(slash + 1);
        boolean isQueueKey = slash >= 0
                && (segment.equals(hex(lease))
                        || segment.equals(Long.toHexString(lease))
                        || segment.equals(Long.toString(lease)));
        Role role = isQueueKey ? Role.QUEUE_KEY : Role.SINGLE_KEY;
        return lockName(lockOf(key, role)).isPresent() ? role : Role.DATA;
    }

    /** {@return the key of the Lock and Election services, which is also that of the Go client} */
    static String queueKey(String lock, long lease) {
        return lock + "/" + hex(lease);
    }

    /** Go writes a negative number with a sign. */
    private static String hex(long lease) {
        return Long.toString(lease, 16);
    }

    /** {@return the lock of a lock key or gate, with one byte in each character} */
    static String lockOf(String key, Role role) {
        return role == Role.QUEUE_KEY || role == Role.QUEUE_GATE ? key.substring(0, key.lastIndexOf('/')) : key;
    }

    /** {@return the lock with the same bytes; empty if they are no valid name} */
    static Optional<LockName> lockName(String lock) {
        String name = new String(lock.getBytes(ISO_8859_1), UTF_8);
        // Invalid UTF-8 is replaced, so the bytes differ.
        return Bounds.name(name).isEmpty() && bytesOf(name).equals(lock)
                ? Optional.of(new LockName(name))
                : Optional.empty();
    }

    /** {@return the lock of a lock key or gate} */
    static LockName lockName(String key, Role role) {
        return new LockName(new String(lockOf(key, role).getBytes(ISO_8859_1), UTF_8));
    }

    /** {@return the UTF-8 of a text, with one byte in each character} */
    static String bytesOf(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** {@return the name of the request of a new lock key} */
    static String owner(String key, Role role, long lease) {
        return role == Role.QUEUE_KEY
                ? QUEUE_OWNER + key.substring(key.lastIndexOf('/') + 1)
                : SINGLE_OWNER + hex(lease);
    }

    /** {@return the key of a request} */
    static String keyOf(LockName name, LeaseOwner.OneShot owner) {
        String lock = bytesOf(name.value());
        return isQueueOwner(owner) ? lock + "/" + owner.id().substring(QUEUE_OWNER.length()) : lock;
    }

    static boolean isQueueOwner(LeaseOwner owner) {
        return owner instanceof LeaseOwner.OneShot it && it.id().startsWith(QUEUE_OWNER);
    }

    static boolean isGate(StoredKeyValue stored) {
        return stored.getRole() == Role.QUEUE_GATE || stored.getRole() == Role.SINGLE_GATE;
    }

    /** {@return whether a key is a request in the lock table} */
    static boolean isRequest(StoredKeyValue stored) {
        return stored.getRole() == Role.QUEUE_KEY || stored.getRole() == Role.SINGLE_KEY;
    }
}
