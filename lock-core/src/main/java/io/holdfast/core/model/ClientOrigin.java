package io.holdfast.core.model;

import java.util.Optional;

/**
 * The connection on which a lease was requested, as the node that received the request saw it. It is only displayed.
 *
 * <p>From {@link ReplayLevels#CLIENT_ORIGINS} on, the stored label of a lease ends with its encoded origin. So the
 * origin is in each event and snapshot that has the label, and counts for the same limits. A separator that clients
 * cannot use in a label precedes each part.
 *
 * @param protocol the protocol of the port
 * @param address host and port of the client
 * @param principal empty without credentials
 * @param name what the client calls itself; can be empty
 */
public record ClientOrigin(String protocol, String address, String principal, String name) {
    private static final char SEPARATOR = 0x1f;
    private static final int PARTS = 4;
    private static final int MAX_NAME = 128;
    private static final int MAX_OTHER = 64;
    private static final int MAX_ENCODED = PARTS + MAX_NAME + (PARTS - 1) * MAX_OTHER;

    /** {@return a name, shortened and with only printable ASCII} */
    public static String shortName(String name) {
        return printable(name, MAX_NAME);
    }

    private static String printable(String text, int most) {
        char[] shown = text.substring(0, Math.min(most, text.length())).toCharArray();
        for (int i = 0; i < shown.length; i++) {
            shown[i] = isPrintable(shown[i]) ? shown[i] : '?';
        }
        return new String(shown);
    }

    private static boolean isPrintable(char c) {
        return c >= ' ' && c <= '~';
    }

    /** {@return the text that follows a label} */
    public String encode() {
        return SEPARATOR
                + printable(protocol, MAX_OTHER)
                + SEPARATOR
                + printable(address, MAX_OTHER)
                + SEPARATOR
                + printable(principal, MAX_OTHER)
                + SEPARATOR
                + shortName(name);
    }

    /** {@return whether a text is empty or an encoded origin, with or without its name} */
    public static boolean isValid(String encoded) {
        int parts = 0;
        for (int i = 0; i < encoded.length(); i++) {
            char c = encoded.charAt(i);
            if (c == SEPARATOR) {
                parts++;
            } else if (i == 0 || !isPrintable(c)) {
                return false;
            }
        }
        return encoded.isEmpty() || (encoded.length() <= MAX_ENCODED && (parts == PARTS || parts == PARTS - 1));
    }

    /** {@return the label to store} A name that is equal to the label is stored only once. */
    public static String attach(String label, String encoded) {
        int beforeName = encoded.length() - label.length() - 1;
        boolean isName = beforeName > 0
                && partsBefore(encoded, beforeName) == PARTS - 1
                && encoded.lastIndexOf(SEPARATOR) == beforeName
                && encoded.endsWith(label);
        return encoded.isEmpty() ? label : label.concat(isName ? encoded.substring(0, beforeName) : encoded);
    }

    private static int partsBefore(String encoded, int end) {
        int parts = 0;
        for (int at = 0; at >= 0 && at < end; at = encoded.indexOf(SEPARATOR, at + 1)) {
            parts++;
        }
        return parts;
    }

    /** {@return whether a stored label has an origin} */
    public static boolean isIn(String stored) {
        return stored.indexOf(SEPARATOR) >= 0;
    }

    /** {@return a stored label without its origin} */
    public static String labelOf(String stored) {
        int end = stored.indexOf(SEPARATOR);
        return end < 0 ? stored : stored.substring(0, end);
    }

    /** {@return the origin in a stored label} */
    public static Optional<ClientOrigin> of(String stored) {
        String[] parts = stored.split(String.valueOf(SEPARATOR), -1);
        return parts.length < PARTS
                ? Optional.empty()
                : Optional.of(new ClientOrigin(parts[1], parts[2], parts[3], parts[parts.length > PARTS ? PARTS : 0]));
    }

    /** {@return the address without its port} */
    public String host() {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }
}
