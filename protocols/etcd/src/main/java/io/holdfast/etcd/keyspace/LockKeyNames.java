package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Locale;

/** Translates between keys, and the names of locks and owners in the lock table. */
final class LockKeyNames {
    /** Prefix of the owner of a queue key. The last segment of the key follows. */
    private static final String QUEUE_OWNER = "etcd:";

    /** Prefix of the owner of a single key. Its lease follows. */
    private static final String SINGLE_OWNER = "etcd-key:";

    /** A longer segment is no lease, so that the name of an owner stays short. */
    private static final int MAX_LEASE_CHARS = 32;

    private LockKeyNames() {}

    /** {@return what a key with a lease is; {@code DATA} if the lease is 0} */
    static Role roleOf(String key, long lease) {
        if (lease == 0 || key.length() > Bounds.MAX_NAME_BYTES + 1 + MAX_LEASE_CHARS) {
            return Role.DATA;
        }
        int slash = key.lastIndexOf('/');
        if (slash >= 0 && isNumber(key.substring(slash + 1), lease) && isLockName(key.substring(0, slash))) {
            return Role.QUEUE_KEY;
        }
        return isLockName(key) ? Role.SINGLE_KEY : Role.DATA;
    }

    /** {@return the role that a {@linkplain DormantKeys dormant key} must get; {@code DATA} for any other key} */
    static Role missingRole(String key, StoredKeyValue stored) {
        Role stated = stored.getRole();
        if (stated != Role.DATA && stated != Role.SINGLE_KEY) {
            return Role.DATA;
        }
        Role role = roleOf(key, stored.getKv().getLease());
        return role == stated ? Role.DATA : role;
    }

    /** Accepts decimal and hex, with or without a sign, {@code 0x}, leading zeros and capital letters. */
    private static boolean isNumber(String text, long number) {
        if (text.length() > MAX_LEASE_CHARS) {
            return false;
        }
        String sign = text.startsWith("-") ? "-" : "";
        String digits = text.substring(sign.length()).toLowerCase(Locale.ROOT);
        boolean isHex = digits.startsWith("0x");
        int start = isHex ? 2 : 0;
        while (digits.startsWith("0", start)) {
            start++;
        }
        String plain = sign + digits.substring(start);
        return plain.equals(hex(number))
                || plain.equals(Long.toHexString(number))
                || (!isHex && (plain.equals(Long.toString(number)) || plain.equals(Long.toUnsignedString(number))));
    }

    /** {@return the same by the rule of feature levels 7 and 8} */
    static Role roleByExactSpelling(String key, long lease) {
        int slash = key.lastIndexOf('/');
        String segment = key.substring(slash + 1);
        boolean isQueueKey = slash >= 0
                && (segment.equals(hex(lease))
                        || segment.equals(Long.toHexString(lease))
                        || segment.equals(Long.toString(lease)));
        Role role = isQueueKey ? Role.QUEUE_KEY : Role.SINGLE_KEY;
        return isLockName(lockOf(key, role)) ? role : Role.DATA;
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

    private static boolean isLockName(String lock) {
        return new Bytes(lock).toText().filter(it -> Bounds.name(it).isEmpty()).isPresent();
    }

    /** {@return the lock with these bytes, which must be a valid name} */
    static LockName nameOf(String lock) {
        return new LockName(Bytes.decodeUtf8(lock));
    }

    /** {@return the lock of a lock key or gate} */
    static LockName lockName(String key, Role role) {
        return nameOf(lockOf(key, role));
    }

    /** {@return the name of the request of a new lock key} */
    static String owner(String key, Role role, long lease) {
        return role == Role.QUEUE_KEY
                ? QUEUE_OWNER + key.substring(key.lastIndexOf('/') + 1)
                : SINGLE_OWNER + hex(lease);
    }

    /** {@return the key of a request} */
    static String keyOf(LockName name, LeaseOwner.OneShot owner) {
        String lock = Bytes.encodeUtf8(name.value());
        return isQueueOwner(owner) ? lock + "/" + owner.id().substring(QUEUE_OWNER.length()) : lock;
    }

    /** {@return whether a participant of a lock is a key of this keyspace} */
    static boolean isKey(Participant participant) {
        return participant.keyspace().equals(EtcdKeyspace.ID);
    }

    static boolean isQueueKey(Participant participant) {
        return isKey(participant)
                && participant.owner().filter(LockKeyNames::isQueueOwner).isPresent();
    }

    private static boolean isQueueOwner(LeaseOwner owner) {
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
