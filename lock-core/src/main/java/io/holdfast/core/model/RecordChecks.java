package io.holdfast.core.model;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Comparator;
import java.util.List;

/**
 * Checks in the constructors of records. The API server has already checked requests, so a failure here means a damaged
 * log, a damaged snapshot or a bug.
 */
public final class RecordChecks {
    private static final int CHUNK_CHARS = 4 << 10;

    private RecordChecks() {}

    public static void ttl(long nanos) {
        if (nanos < Bounds.MIN_TTL_NANOS || nanos > Bounds.MAX_TTL_NANOS) {
            throw new IllegalArgumentException("TTL is " + nanos + " ns; it must be 100 ms to 400 days");
        }
    }

    public static void leaseRequest(LeaseOwner owner, long ttlNanos, long waitNanos, String label) {
        if (owner instanceof LeaseOwner.OneShot) {
            ttl(ttlNanos);
        }
        if (waitNanos < 0) {
            throw new IllegalArgumentException("wait is " + waitNanos + " ns; it must not be negative");
        }
        storedLabel(label);
    }

    /** Checks a label that can end with a {@link ClientOrigin}. */
    public static void storedLabel(String stored) {
        String label = ClientOrigin.labelOf(stored);
        label(label);
        origin(stored.substring(label.length()));
    }

    public static void origin(String encoded) {
        if (!ClientOrigin.isValid(encoded)) {
            throw new IllegalArgumentException("the origin of a client is damaged");
        }
    }

    public static void label(String label) {
        Bounds.label(label).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    public static void value(String value) {
        Bounds.value(value).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    public static void reason(String reason) {
        Bounds.reason(reason).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    public static void grace(long nanos) {
        if (nanos < 0 || nanos > Bounds.MAX_GRACE_NANOS) {
            throw new IllegalArgumentException("grace period is " + nanos + " ns; it must be 0 to 24 h");
        }
    }

    public static void metadata(String metadata) {
        Bounds.metadata(metadata).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    public static void namespace(String namespace) {
        Bounds.namespace(namespace).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    public static void limit(Limit limit, int most) {
        if (most < 0 || most > limit.highest()) {
            throw new IllegalArgumentException(
                    "limit of " + limit.words() + " is " + most + "; it must be 0 to " + limit.highest());
        }
    }

    static void lockDelay(long nanos) {
        if (nanos < 0 || nanos > Bounds.MAX_LOCK_DELAY_NANOS) {
            throw new IllegalArgumentException("lock-delay is " + nanos + " ns; it must be 0 to 1 h");
        }
    }

    /** Checks a string that contains one byte in each character. */
    public static void bytes(String value, String what) {
        for (int i = checkedBytes(value); i < value.length(); i++) {
            if (value.charAt(i) > 0xFF) {
                throw new IllegalArgumentException(what + " contains U+" + Integer.toHexString(value.charAt(i))
                        + " at position " + i + "; each character must be one byte");
            }
        }
    }

    /**
     * {@return how many characters at the start of a string are known to be bytes} The conversions of the JDK are fast
     * also in a new JVM. Our own loop is not, and would delay the log for a large reply (invariant I11).
     */
    static int checkedBytes(String value) {
        int checked = 0;
        for (; value.length() - checked >= CHUNK_CHARS; checked += CHUNK_CHARS) {
            String chunk = value.substring(checked, checked + CHUNK_CHARS);
            if (!new String(chunk.getBytes(ISO_8859_1), ISO_8859_1).equals(chunk)) {
                break;
            }
        }
        return checked;
    }

    /** Checks the id of a keyspace. */
    public static void keyspace(String id) {
        boolean isValid = !id.isEmpty() && id.length() <= 32;
        for (int i = 0; i < id.length(); i++) {
            isValid &= id.charAt(i) >= 'a' && id.charAt(i) <= 'z';
        }
        if (!isValid) {
            throw new IllegalArgumentException("keyspace is '" + id + "'; it must be 1 to 32 letters a to z");
        }
    }

    public static void atLeast(long least, long value, String what) {
        if (value < least) {
            throw new IllegalArgumentException(what + " is " + value + "; it must be at least " + least);
        }
    }

    /** Sorts the locks of a set, and refuses duplicates. */
    public static List<RequestedLock> lockSet(int least, List<RequestedLock> locks) {
        List<RequestedLock> sorted =
                locks.stream().sorted(Comparator.comparing(RequestedLock::name)).toList();
        if (sorted.size() < least || sorted.size() > Bounds.MAX_SET) {
            throw new IllegalArgumentException("number of locks in one request is " + sorted.size() + "; it must be "
                    + least + " to " + Bounds.MAX_SET);
        }
        for (int i = 1; i < sorted.size(); i++) {
            if (sorted.get(i).name().equals(sorted.get(i - 1).name())) {
                throw new IllegalArgumentException("lock " + sorted.get(i).name() + " occurs twice in one request");
            }
        }
        return sorted;
    }

    public static List<LockName> names(List<LockName> names) {
        List<RequestedLock> locks = names.stream()
                .map(name -> new RequestedLock(name, HoldTerms.PLAIN))
                .toList();
        return lockSet(1, locks).stream().map(RequestedLock::name).toList();
    }

    public static <T> List<T> notEmpty(List<T> requests) {
        if (requests.isEmpty()) {
            throw new IllegalArgumentException("a waiter must have at least one request");
        }
        return List.copyOf(requests);
    }
}
