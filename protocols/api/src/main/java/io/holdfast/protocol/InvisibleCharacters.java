package io.holdfast.protocol;

import com.google.common.base.CharMatcher;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * Finds characters that nobody sees, such as the byte-order mark that editors put at the start of a file.
 *
 * <p>Characters that change how visible text looks, such as the joiners in emoji and in Persian, count as invisible
 * only at the start and the end.
 */
public final class InvisibleCharacters {
    private static final CharMatcher VISIBLE_ASCII = CharMatcher.inRange('!', '~');
    private static final int NO_BREAK_SPACE = 0xA0;
    private static final int ZERO_WIDTH_NON_JOINER = 0x200C;
    private static final int ZERO_WIDTH_JOINER = 0x200D;

    private InvisibleCharacters() {}

    /**
     * Removes invisible characters, line ends and special spaces from the start and the end of a text. Ordinary spaces
     * stay.
     *
     * @param text any text
     * @return the text without them
     */
    public static String strip(String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isInvisibleAtEdge(text.codePointAt(start))) {
            start += Character.charCount(text.codePointAt(start));
        }
        while (start < end && isInvisibleAtEdge(text.codePointBefore(end))) {
            end -= Character.charCount(text.codePointBefore(end));
        }
        return text.substring(start, end);
    }

    /**
     * Looks for an invisible character in a text: one that {@link #strip} would remove, or one inside.
     *
     * @param text any text
     * @return the name of the first one, such as {@code U+FEFF (byte-order mark)}
     */
    public static Optional<String> findIn(String text) {
        int[] all = text.codePoints().toArray();
        OptionalInt first = IntStream.range(0, all.length)
                .filter(i -> (i == 0 || i == all.length - 1) ? isInvisibleAtEdge(all[i]) : isInvisible(all[i]))
                .map(i -> all[i])
                .findFirst();
        return first.isPresent() ? Optional.of(name(first.getAsInt())) : Optional.empty();
    }

    /**
     * Makes invisible characters visible, for output that people read.
     *
     * @param text any text
     * @return the text with an escape such as <code>&#92;ufeff</code> in place of each
     */
    public static String escape(String text) {
        if (text.codePoints().noneMatch(InvisibleCharacters::isInvisible)) {
            return text;
        }
        StringBuilder shown = new StringBuilder();
        text.codePoints().forEach(c -> {
            if (isInvisible(c)) {
                shown.append(String.format(Locale.ROOT, "\\u%04x", c));
            } else {
                shown.appendCodePoint(c);
            }
        });
        return shown.toString();
    }

    /**
     * Shows the name of a lock so that people can tell it from names that differ only in spaces or invisible
     * characters.
     *
     * @param name any text
     * @return the name as {@link #escape} returns it, with escapes also for no-break spaces, and for all spaces and
     *     joiners at its start and end
     */
    public static String showName(String name) {
        if (VISIBLE_ASCII.matchesAllOf(name)) {
            return name;
        }
        int[] all = name.codePoints().toArray();
        int start = 0;
        int end = all.length;
        while (start < end && (all[start] == ' ' || isInvisibleAtEdge(all[start]))) {
            start++;
        }
        while (start < end && (all[end - 1] == ' ' || isInvisibleAtEdge(all[end - 1]))) {
            end--;
        }
        StringBuilder shown = new StringBuilder();
        for (int i = 0; i < all.length; i++) {
            int c = all[i];
            boolean isHidden = i < start || i >= end || isInvisible(c) || c == NO_BREAK_SPACE;
            shown.append(isHidden ? String.format(Locale.ROOT, "\\u%04x", c) : Character.toString(c));
        }
        return shown.toString();
    }

    private static boolean isInvisibleAtEdge(int c) {
        return isInvisible(c)
                || c == ZERO_WIDTH_NON_JOINER
                || c == ZERO_WIDTH_JOINER
                || (c != ' ' && Character.getType(c) == Character.SPACE_SEPARATOR);
    }

    private static boolean isInvisible(int c) {
        return Character.isISOControl(c)
                || c == 0x00AD // soft hyphen
                || c == 0x061C
                || c == 0x180E
                || c == 0x200B // zero width space
                || c == 0x200E
                || c == 0x200F
                || (c >= 0x2028 && c <= 0x202E) // line and paragraph separator, directions of writing
                || (c >= 0x2060 && c <= 0x206F)
                || c == 0xFEFF // byte-order mark
                || (c >= 0xFFF9 && c <= 0xFFFB);
    }

    /**
     * {@return the number and the name of a character, such as {@code U+00A0 (no-break space)}}
     *
     * @param c a code point
     */
    public static String name(int c) {
        String name = c == 0xFEFF
                ? "byte-order mark"
                : String.valueOf(Character.getName(c)).toLowerCase(Locale.ROOT);
        return String.format(Locale.ROOT, "U+%04X (%s)", c, name);
    }
}
