package io.holdfast.core.model;

import java.util.List;
import java.util.Optional;

/**
 * The name of a lock. Two names are equal only if their UTF-8 bytes are equal.
 *
 * @param value 1 to 512 bytes of UTF-8 without control characters. The part before the first {@code /} is the namespace
 */
public record LockName(String value) implements Comparable<LockName> {
    /** The forms of the start of a period, with 0 for each digit. */
    private static final List<String> PERIOD_STARTS =
            List.of("0000-00-00T00:00", "0000-00-00T00:00Z", "0000-00-00T00:00:00", "0000-00-00T00:00:00Z");

    /** Refuses values that {@link Bounds#name} does not allow. */
    public LockName {
        Bounds.name(value).ifPresent(violation -> {
            throw new IllegalArgumentException(violation.message());
        });
    }

    /** {@return the part before the first {@code /}; empty if the name contains none} */
    public Optional<String> namespace() {
        int slash = value.indexOf('/');
        return slash < 0 ? Optional.empty() : Optional.of(value.substring(0, slash));
    }

    /**
     * {@return whether {@code holdfast run --once-per} of version 0.8.0 marks a period with this name, as in
     * {@code report@1d@2027-01-04T00:00}}. Such a lock is meant to last long and to expire.
     */
    public boolean isPeriodMarker() {
        int second = value.lastIndexOf('@');
        int first = value.lastIndexOf('@', second - 1);
        return first > 0
                && second - first > 2
                && "dhms".indexOf(value.charAt(second - 1)) >= 0
                && form(first + 1, second - 1).equals("0".repeat(second - first - 2))
                && PERIOD_STARTS.contains(form(second + 1, value.length()));
    }

    private String form(int from, int to) {
        StringBuilder form = new StringBuilder();
        for (int i = from; i < to; i++) {
            char c = value.charAt(i);
            form.append(c >= '0' && c <= '9' ? '0' : c);
        }
        return form.toString();
    }

    @Override
    public int compareTo(LockName other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
