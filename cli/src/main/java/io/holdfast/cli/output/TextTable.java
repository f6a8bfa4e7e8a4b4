package io.holdfast.cli.output;

import com.google.common.base.CharMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tables and paragraphs for a terminal. */
public final class TextTable {
    private static final int VARIATION_SELECTOR_16 = 0xFE0F;

    private final List<String> heads;
    private final int[] widths;
    private boolean hasBegun;

    /** Begins a table whose rows arrive in parts. */
    public TextTable(List<String> heads) {
        this.heads = heads;
        this.widths = heads.stream().mapToInt(TextTable::width).toArray();
    }

    /** {@return a table whose columns are as wide as their widest cell on a terminal} */
    public static String of(List<String> heads, List<List<String>> rows) {
        return new TextTable(heads).next(rows);
    }

    /** {@return whether the first part was made} */
    public boolean hasBegun() {
        return hasBegun;
    }

    /** {@return the next part, whose columns are at least as wide as before} The first part has the heads. */
    public String next(List<List<String>> rows) {
        Stream<List<String>> first = hasBegun ? Stream.empty() : Stream.of(heads);
        hasBegun = true;
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], width(row.get(i)));
            }
        }
        return Stream.concat(first, rows.stream()).map(row -> line(row, widths)).collect(Collectors.joining("\n"));
    }

    private static String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            line.append(row.get(i)).append(" ".repeat(widths[i] - width(row.get(i)) + 2));
        }
        return line.toString().stripTrailing();
    }

    /** {@return the lines of a paragraph, broken between words so that each fits into a width} */
    public static List<String> wrap(String paragraph, int width) {
        List<String> lines = new ArrayList<>();
        StringBuilder current = new StringBuilder();
        for (String word : paragraph.split(" ", -1)) {
            if (current.length() > 0 && width(current + " " + word) > width) {
                lines.add(current.toString());
                current.setLength(0);
            }
            current.append(current.length() == 0 ? "" : " ").append(word);
        }
        lines.add(current.toString());
        return lines;
    }

    /** {@return a text that fits into a width, with … in place of its end if it is longer} */
    public static String cut(String text, int width) {
        if (width(text) <= width) {
            return text;
        }
        StringBuilder shown = new StringBuilder();
        text.codePoints()
                .takeWhile(c -> width(shown.toString()) + width(c) < width)
                .forEach(shown::appendCodePoint);
        return shown.append('…').toString();
    }

    /**
     * {@return how many columns of a terminal a text takes: two for an emoji or an East Asian character, none for a
     * combining mark}
     */
    public static int width(String text) {
        return CharMatcher.ascii().matchesAllOf(text)
                ? text.length()
                : text.codePoints().map(TextTable::width).sum();
    }

    private static int width(int c) {
        return switch (Character.getType(c)) {
            case Character.NON_SPACING_MARK, Character.ENCLOSING_MARK, Character.FORMAT ->
                c == VARIATION_SELECTOR_16 ? 1 : 0;
            default -> isWide(c) ? 2 : 1;
        };
    }

    private static boolean isWide(int c) {
        return isBetween(0x1100, c, 0x115F) // Hangul
                || isBetween(0x2E80, c, 0xA4CF) // Chinese, Japanese, Yi
                || isBetween(0xAC00, c, 0xD7A3) // Hangul
                || isBetween(0xF900, c, 0xFAFF)
                || isBetween(0xFE30, c, 0xFE6F)
                || isBetween(0xFF00, c, 0xFF60) // full-width forms
                || isBetween(0xFFE0, c, 0xFFE6)
                || Character.isEmojiPresentation(c)
                || isBetween(0x20000, c, 0x3FFFD);
    }

    private static boolean isBetween(int first, int c, int last) {
        return c >= first && c <= last;
    }
}
