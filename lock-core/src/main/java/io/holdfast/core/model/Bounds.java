package io.holdfast.core.model;

import java.util.Optional;

/**
 * The allowed values in requests. The API server checks them before it creates a command, so that an invalid request
 * gets a {@link Violation} and causes no exception.
 */
public final class Bounds {
    /** Maximum length of a lock name, in bytes of UTF-8. */
    public static final int MAX_NAME_BYTES = 512;

    /** Maximum length of an owner, in bytes of UTF-8. */
    public static final int MAX_OWNER_BYTES = 256;

    /** Maximum length of an owner label, in bytes of UTF-8. */
    public static final int MAX_LABEL_BYTES = 256;

    /** Minimum TTL: 100 ms, in ns. */
    public static final long MIN_TTL_NANOS = 100_000_000L;

    /** The TTL that the HTTP port and the clients use if a program names none: 10 s, in ns. */
    public static final long USUAL_TTL_NANOS = 10_000_000_000L;

    /** Maximum TTL: 400 days, in ns. */
    public static final long MAX_TTL_NANOS = 400L * 24 * 3_600 * 1_000_000_000L;

    /** Maximum TTL below {@link ReplayLevels#LONG_LEASES}: 24 h, in ns. */
    public static final long MAX_TTL_BELOW_LEVEL_9_NANOS = 24L * 3_600 * 1_000_000_000L;

    /** Maximum length of the value of a hold, in bytes of UTF-8. */
    public static final int MAX_VALUE_BYTES = 4_096;

    /** Maximum length of the metadata of a session, in bytes of UTF-8. */
    public static final int MAX_METADATA_BYTES = 1_024;

    /** Maximum lock-delay: 1 h, in ns. */
    public static final long MAX_LOCK_DELAY_NANOS = 3_600L * 1_000_000_000L;

    /** Maximum length of the reason of a revocation, in bytes of UTF-8. */
    public static final int MAX_REASON_BYTES = 512;

    /** Maximum grace period of a revocation: 24 h, in ns. */
    public static final long MAX_GRACE_NANOS = 24L * 3_600 * 1_000_000_000L;

    /** Maximum number of locks that one request acquires together. */
    public static final int MAX_SET = 128;

    /** Maximum number of permits of a semaphore. */
    public static final int MAX_CAPACITY = 1_000_000;

    /** The value of {@code waitNanos} for a wait without a limit. */
    public static final long WAIT_FOREVER = Long.MAX_VALUE;

    /** Maximum number of characters of an invalid value that a message contains. */
    private static final int MAX_SHOWN = 64;

    /** The value of {@link Limit#STORE_PERCENT_FOR_DATA} in a new store. */
    public static final int DEFAULT_PERCENT_FOR_DATA = 75;

    /** The value of {@link Limit#STORE_PERCENT_PER_PRINCIPAL} in a new store. */
    public static final int DEFAULT_PERCENT_PER_PRINCIPAL = 50;

    private Bounds() {}

    /**
     * An invalid value in a request.
     *
     * @param field the name of the field in the public API
     * @param value the invalid value, shortened and escaped for log files
     * @param limit a description of the allowed values
     */
    public record Violation(String field, String value, String limit) {
        /** {@return a message with the field, the value and the allowed values} */
        public String message() {
            return field + " is " + value + "; it must be " + limit;
        }
    }

    /**
     * Checks a lock name.
     *
     * @param value the name in the request
     * @return the violation; empty if the name has 1 to 512 bytes of UTF-8 without control characters
     */
    public static Optional<Violation> name(String value) {
        return text("name", value, 1, MAX_NAME_BYTES);
    }

    /**
     * Checks the owner of a one-shot lease.
     *
     * @param value the owner in the request
     * @return the violation; empty if the owner has 1 to 256 bytes of UTF-8 without control characters
     */
    public static Optional<Violation> owner(String value) {
        return text("owner", value, 1, MAX_OWNER_BYTES);
    }

    /**
     * Checks an owner label.
     *
     * @param value the label in the request; may be empty
     * @return the violation; empty if the label has 0 to 256 bytes of UTF-8 without control characters
     */
    public static Optional<Violation> label(String value) {
        return text("owner_label", value, 0, MAX_LABEL_BYTES);
    }

    /**
     * Checks the reason of a revocation.
     *
     * @param value the reason in the request
     * @return the violation; empty if the name has 1 to 512 bytes of UTF-8 without control characters
     */
    public static Optional<Violation> reason(String value) {
        return text("reason", value, 1, MAX_REASON_BYTES);
    }

    /**
     * Checks the grace period of a revocation.
     *
     * @param millis the grace period in the request, in ms
     * @return the violation; empty for 0 to 24 h
     */
    public static Optional<Violation> graceMillis(long millis) {
        boolean fits = millis >= 0 && millis <= MAX_GRACE_NANOS / 1_000_000;
        return fits ? Optional.empty() : Optional.of(new Violation("grace", millis + " ms", "0 to 24 h"));
    }

    /**
     * Checks a TTL.
     *
     * @param millis the TTL in the request, in ms
     * @return the violation; empty for 100 ms to 400 days
     */
    public static Optional<Violation> ttlMillis(long millis) {
        boolean fits = millis >= MIN_TTL_NANOS / 1_000_000 && millis <= MAX_TTL_NANOS / 1_000_000;
        return fits ? Optional.empty() : Optional.of(new Violation("ttl", millis + " ms", "100 ms to 400 days"));
    }

    /**
     * Checks the value of a hold. Control characters are allowed.
     *
     * @param value the value in the request; may be empty
     * @return the violation; empty if the value has 0 to 4,096 bytes of UTF-8
     */
    public static Optional<Violation> value(String value) {
        return anyText("value", value, MAX_VALUE_BYTES);
    }

    /**
     * Checks the metadata of a session. Control characters are allowed.
     *
     * @param value the metadata in the request; may be empty
     * @return the violation; empty if the metadata has 0 to 1,024 bytes of UTF-8
     */
    public static Optional<Violation> metadata(String value) {
        return anyText("metadata", value, MAX_METADATA_BYTES);
    }

    /**
     * Checks the namespace of a session.
     *
     * @param value the namespace in the request; may be empty
     * @return the violation; empty if the namespace has 0 to 512 bytes of UTF-8 without control characters and without
     *     {@code /}
     */
    public static Optional<Violation> namespace(String value) {
        return value.indexOf('/') < 0
                ? text("namespace", value, 0, MAX_NAME_BYTES)
                : Optional.of(new Violation("namespace", shown(value), "the part of a name before the first /"));
    }

    /**
     * Checks the new value of a limit.
     *
     * @param limit the limit
     * @param most the value in the request
     * @return the violation; empty for 0 to {@link Limit#highest}
     */
    public static Optional<Violation> most(Limit limit, long most) {
        return most >= 0 && most <= limit.highest()
                ? Optional.empty()
                : Optional.of(new Violation("most", Long.toString(most), "0 to " + limit.highest()));
    }

    private static Optional<Violation> anyText(String field, String value, int maxBytes) {
        int bytes = utf8Length(value);
        return bytes >= 0 && bytes <= maxBytes
                ? Optional.empty()
                : Optional.of(new Violation(
                        field,
                        shown(value) + (bytes < 0 ? " (an unpaired surrogate)" : " (" + bytes + " bytes)"),
                        "0 to " + maxBytes + " bytes of UTF-8"));
    }

    /**
     * Checks a lock-delay.
     *
     * @param millis the lock-delay in the request, in ms
     * @return the violation; empty for 0 to 1 h
     */
    public static Optional<Violation> lockDelayMillis(long millis) {
        boolean fits = millis >= 0 && millis <= MAX_LOCK_DELAY_NANOS / 1_000_000;
        return fits ? Optional.empty() : Optional.of(new Violation("lock_delay", millis + " ms", "0 to 1 h"));
    }

    /**
     * Checks a fencing token.
     *
     * @param token the token in the request
     * @return the violation; empty for 1 to 2^63 − 1
     */
    public static Optional<Violation> token(long token) {
        return token > 0
                ? Optional.empty()
                : Optional.of(new Violation("token", Long.toString(token), "1 to 9223372036854775807"));
    }

    /**
     * Checks the permits of a semaphore.
     *
     * @param permits the number of requested permits
     * @param capacity the number of all permits of the semaphore according to the request
     * @return the violation; empty if the capacity is 1 to 1,000,000 and the permits are 1 to the capacity
     */
    public static Optional<Violation> permits(long permits, long capacity) {
        if (capacity < 1 || capacity > MAX_CAPACITY) {
            return Optional.of(new Violation("capacity", Long.toString(capacity), "1 to " + MAX_CAPACITY));
        }
        return permits >= 1 && permits <= capacity
                ? Optional.empty()
                : Optional.of(new Violation("permits", Long.toString(permits), "1 to the capacity, " + capacity));
    }

    private static Optional<Violation> text(String field, String value, int minBytes, int maxBytes) {
        // A fast check that accepts nearly all texts.
        boolean fits = value.length() >= minBytes && value.length() <= maxBytes && isPlain(value);
        return fits ? Optional.empty() : violation(field, value, minBytes, maxBytes);
    }

    /** Whether the text contains only printable ASCII characters. */
    private static boolean isPlain(String text) {
        // Without a branch in the loop, the compiler checks many characters at once.
        int outside = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            outside |= (c - ' ') | ('~' - c);
        }
        return outside >= 0;
    }

    private static Optional<Violation> violation(String field, String value, int minBytes, int maxBytes) {
        int bytes = utf8Length(value);
        String limit = minBytes + " to " + maxBytes + " bytes of UTF-8 without control characters";
        if (bytes < 0) {
            return Optional.of(new Violation(field, shown(value) + " (an unpaired surrogate)", limit));
        }
        if (bytes < minBytes || bytes > maxBytes) {
            String what = bytes == 0 ? "empty" : shown(value) + " (" + bytes + " bytes)";
            return Optional.of(new Violation(field, what, limit));
        }
        boolean control = value.chars().anyMatch(Character::isISOControl);
        return control
                ? Optional.of(new Violation(field, shown(value) + " (with a control character)", limit))
                : Optional.empty();
    }

    /** {@return the length of the text in UTF-8; −1 if it is invalid because of an unpaired surrogate} */
    public static int utf8Length(String text) {
        int bytes = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (!Character.isSurrogate(c)) {
                bytes += c < 0x80 ? 1 : c < 0x800 ? 2 : 3;
            } else if (Character.isHighSurrogate(c)
                    && i + 1 < text.length()
                    && Character.isLowSurrogate(text.charAt(i + 1))) {
                bytes += 4;
                i++;
            } else {
                return -1;
            }
        }
        return bytes;
    }

    /** Whether the character could end a line, move the cursor or change the writing direction in a terminal. */
    private static boolean isHarmful(char c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SURROGATE -> true;
            default -> false;
        };
    }

    private static String shown(String value) {
        StringBuilder out = new StringBuilder("\"");
        int end = Math.min(value.length(), MAX_SHOWN);
        for (int i = 0; i < end; i++) {
            char c = value.charAt(i);
            if (isHarmful(c)) {
                out.append("\\u");
                String hex = Integer.toHexString(c);
                out.append("0".repeat(4 - hex.length())).append(hex);
            } else {
                out.append(c);
            }
        }
        return out.append(end < value.length() ? "…\"" : "\"").toString();
    }
}
