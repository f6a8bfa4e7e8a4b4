package io.holdfast.client;

import java.util.List;
import java.util.Locale;

/**
 * A permission for some locks.
 *
 * @param permission {@code read}, {@code watch}, {@code acquire}, {@code revoke}, {@code admin} or {@code backup}
 * @param prefix the beginning of the names of the locks; empty for all locks
 */
public record PermissionInfo(String permission, String prefix) {
    private static final List<String> KNOWN = List.of("read", "watch", "acquire", "revoke", "admin", "backup");

    /**
     * Reads a permission as the command line has it.
     *
     * @param text for example {@code acquire=orders/}; {@code admin}, {@code admin=} and {@code admin=*} are for all
     *     locks
     * @return the permission
     * @throws HoldfastException.InvalidArgument if it is not valid
     */
    public static PermissionInfo parse(String text) {
        int equals = text.indexOf('=');
        String name = (equals < 0 ? text : text.substring(0, equals)).strip().toLowerCase(Locale.ROOT);
        String prefix = equals < 0 ? "" : text.substring(equals + 1).strip();
        if (!KNOWN.contains(name)) {
            throw new HoldfastException.InvalidArgument(
                    "permission",
                    "'" + text + "' is not a permission; write it as acquire=orders/. There are "
                            + String.join(", ", KNOWN));
        }
        if (equals >= 0 && prefix.isEmpty()) { // probably a variable that is not set
            throw new HoldfastException.InvalidArgument(
                    "permission",
                    "'" + text + "' has no prefix after '='; name one, or write only " + name + " for all locks");
        }
        return new PermissionInfo(name, prefix.endsWith("*") ? prefix.substring(0, prefix.length() - 1) : prefix);
    }

    /** {@return the text for {@link #parse}} */
    @Override
    public String toString() {
        return prefix.isEmpty() ? permission : permission + "=" + prefix;
    }
}
