package io.holdfast.redis.script;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matches a pattern of Lua against one text. Backtracking can take exponential time, so each step is charged, and each
 * open alternative counts for the depth of the script.
 */
final class LuaPattern {
    private static final int MAX_CAPTURES = 32;

    /** The characters that are looked at for one unit of work. */
    private static final int STEPS_PER_UNIT = 4;

    private static final int NO_MATCH = -1;

    /** Stand for the end of a capture that is still open, and of one that captures its position. */
    private static final int OPEN = -1;

    private static final int POSITION = -2;

    private final LuaArguments call;
    private final String text;
    private final String pattern;
    private final int[] starts = new int[MAX_CAPTURES];
    private final int[] ends = new int[MAX_CAPTURES];
    private int captures;
    private long unchargedSteps;

    LuaPattern(LuaArguments call, String text, String source) {
        this.call = call;
        this.text = text;
        spend(STEPS_PER_UNIT * 4L + source.length());
        int zero = source.indexOf('\0'); // Lua 5.1 reads a pattern as a string of C
        this.pattern = zero < 0 ? source : source.substring(0, zero);
    }

    /** {@return whether the pattern has no special characters} */
    boolean isPlain() {
        return pattern.chars().noneMatch(c -> "^$*+?.([%-".indexOf(c) >= 0);
    }

    boolean isAnchored() {
        return pattern.startsWith("^");
    }

    /** {@return the end of the match that begins at a position; negative if there is none} */
    int matchAt(int start, boolean skipsAnchor) {
        captures = 0;
        return attempt(start, skipsAnchor ? 1 : 0);
    }

    List<@Nullable Object> captures() {
        List<@Nullable Object> values = new ArrayList<>(captures);
        for (int i = 0; i < captures; i++) {
            values.add(capture(i, 0, 0));
        }
        return values;
    }

    List<@Nullable Object> capturesOrMatch(int start, int end) {
        return captures == 0 ? LuaLibrary.list(part(start, end)) : captures();
    }

    /** {@return a capture of the last match. If the pattern has none, the first one is the whole match} */
    Object capture(int index, int start, int end) {
        if (index >= captures) {
            if (index > 0) {
                throw call.error("invalid capture index");
            }
            return part(start, end);
        }
        if (ends[index] == OPEN) {
            throw call.error("unfinished capture");
        }
        return ends[index] == POSITION ? (Object) (starts[index] + 1.0) : part(starts[index], ends[index]);
    }

    private String part(int start, int end) {
        call.interpreter.allocate(2L * ScriptMeter.VALUE_BYTES + end - start);
        return text.substring(start, end);
    }

    private void spend(long steps) {
        unchargedSteps += steps;
        if (unchargedSteps >= STEPS_PER_UNIT) {
            call.interpreter.budget.chargeWork(unchargedSteps / STEPS_PER_UNIT);
            unchargedSteps %= STEPS_PER_UNIT;
        }
    }

    /** Matches the rest of the pattern, from the item at {@code item} on, with the text from {@code at} on. */
    private int attempt(int at, int item) {
        spend(1);
        call.interpreter.enter(1);
        int end = matchItems(at, item);
        call.interpreter.leave(1);
        return end;
    }

    private int matchItems(int firstAt, int firstItem) {
        int at = firstAt;
        int item = firstItem;
        while (item < pattern.length() && at != NO_MATCH) {
            spend(1);
            char kind = pattern.charAt(item);
            char escaped = kind == '%' ? patternAt(item + 1) : '\0';
            if (kind == '(') {
                return patternAt(item + 1) == ')' ? open(at, item + 2, POSITION) : open(at, item + 1, OPEN);
            } else if (kind == ')') {
                return close(at, item + 1);
            } else if (kind == '$' && item + 1 == pattern.length()) {
                return at == text.length() ? at : NO_MATCH;
            } else if (escaped == 'b') {
                at = balanced(at, item + 2);
                item += 4;
            } else if (escaped == 'f') {
                if (patternAt(item + 2) != '[') {
                    throw call.error("missing '[' after '%f' in pattern");
                }
                int next = endOfClass(item + 2);
                boolean isFrontier = !isInSet(textAt(at - 1), item + 2, next) && isInSet(textAt(at), item + 2, next);
                at = isFrontier ? at : NO_MATCH;
                item = next;
            } else if (escaped >= '0' && escaped <= '9') {
                at = repeated(at, escaped - '1');
                item += 2;
            } else {
                int next = endOfClass(item);
                char repetition = patternAt(next);
                if (repetition == '*' || repetition == '+' || repetition == '-') {
                    return repetition == '-'
                            ? shortest(at, item, next)
                            : longest(at, item, next, repetition == '+' ? 1 : 0);
                }
                boolean matches = matchesOne(at, item, next);
                if (repetition != '?') {
                    at = matches ? at + 1 : NO_MATCH;
                    item = next;
                    continue;
                }
                int end = matches ? attempt(at + 1, next + 1) : NO_MATCH;
                if (end != NO_MATCH) {
                    return end;
                }
                item = next + 1;
            }
        }
        return at;
    }

    private char patternAt(int index) {
        return index < pattern.length() ? pattern.charAt(index) : '\0';
    }

    private char textAt(int index) {
        return index >= 0 && index < text.length() ? text.charAt(index) : '\0';
    }

    private int longest(int at, int item, int next, int least) {
        int count = 0;
        while (matchesOne(at + count, item, next)) {
            count++;
        }
        for (; count >= least; count--) {
            int end = attempt(at + count, next + 1);
            if (end != NO_MATCH) {
                return end;
            }
        }
        return NO_MATCH;
    }

    private int shortest(int at, int item, int next) {
        for (int rest = at; ; rest++) {
            int end = attempt(rest, next + 1);
            if (end != NO_MATCH || !matchesOne(rest, item, next)) {
                return end;
            }
        }
    }

    private int open(int at, int next, int kind) {
        if (captures == MAX_CAPTURES) {
            throw call.error("too many captures");
        }
        starts[captures] = at;
        ends[captures++] = kind;
        int end = attempt(at, next);
        captures -= end == NO_MATCH ? 1 : 0;
        return end;
    }

    private int close(int at, int next) {
        int index = captures - 1;
        while (index >= 0 && ends[index] != OPEN) {
            index--;
        }
        if (index < 0) {
            throw call.error("invalid pattern capture");
        }
        ends[index] = at;
        int end = attempt(at, next);
        if (end == NO_MATCH) {
            ends[index] = OPEN;
        }
        return end;
    }

    /** Matches the text of an earlier capture. */
    private int repeated(int at, int index) {
        if (index < 0 || index >= captures || ends[index] == OPEN) {
            throw call.error("invalid capture index");
        }
        if (ends[index] == POSITION) {
            return NO_MATCH;
        }
        int length = ends[index] - starts[index];
        spend(length / STEPS_PER_UNIT);
        return text.regionMatches(at, text, starts[index], length) ? at + length : NO_MATCH;
    }

    /** Matches from the opening character at {@code pair} to the closing one that belongs to it. */
    private int balanced(int at, int pair) {
        if (pair + 1 >= pattern.length()) {
            throw call.error("unbalanced pattern");
        }
        int unclosed = textAt(at) == pattern.charAt(pair) ? 1 : 0;
        for (int i = at + 1; unclosed > 0 && i < text.length(); i++) {
            spend(1);
            if (text.charAt(i) == pattern.charAt(pair + 1)) {
                if (--unclosed == 0) {
                    return i + 1;
                }
            } else if (text.charAt(i) == pattern.charAt(pair)) {
                unclosed++;
            }
        }
        return NO_MATCH;
    }

    /** {@return the position after an item that stands for one character} */
    private int endOfClass(int item) {
        if (pattern.charAt(item) == '%') {
            if (item + 1 == pattern.length()) {
                throw call.error("malformed pattern (ends with '%')");
            }
            return item + 2;
        }
        if (pattern.charAt(item) != '[') {
            return item + 1;
        }
        int end = item + (patternAt(item + 1) == '^' ? 2 : 1);
        do { // the first character can be a bracket
            spend(1);
            if (end >= pattern.length()) {
                throw call.error("malformed pattern (missing ']')");
            }
            end += pattern.charAt(end) == '%' ? 2 : 1;
        } while (patternAt(end) != ']');
        return end + 1;
    }

    private boolean matchesOne(int at, int item, int next) {
        spend(1);
        if (at >= text.length()) {
            return false;
        }
        char c = text.charAt(at);
        return switch (pattern.charAt(item)) {
            case '.' -> true;
            case '%' -> isInClass(c, pattern.charAt(item + 1));
            case '[' -> isInSet(c, item, next);
            default -> c == pattern.charAt(item);
        };
    }

    private boolean isInSet(char c, int item, int next) {
        spend((long) next - item);
        boolean isNegated = pattern.charAt(item + 1) == '^';
        int closing = next - 1;
        int i = item + (isNegated ? 2 : 1);
        boolean isFound = false;
        while (i < closing && !isFound) {
            if (pattern.charAt(i) == '%') {
                isFound = isInClass(c, pattern.charAt(i + 1));
                i += 2;
            } else if (i + 2 < closing && pattern.charAt(i + 1) == '-') {
                isFound = c >= pattern.charAt(i) && c <= pattern.charAt(i + 2);
                i += 3;
            } else {
                isFound = c == pattern.charAt(i++);
            }
        }
        return isFound != isNegated;
    }

    /** Tests a class such as {@code %a}, for ASCII only. An upper-case letter stands for the complement. */
    private static boolean isInClass(char c, char name) {
        boolean isComplement = name >= 'A' && name <= 'Z';
        char lowerName = isComplement ? (char) (name + 32) : name;
        if ("acdlpsuwxz".indexOf(lowerName) < 0) {
            return c == name;
        }
        boolean isLower = c >= 'a' && c <= 'z';
        boolean isUpper = c >= 'A' && c <= 'Z';
        boolean isDigit = c >= '0' && c <= '9';
        boolean isMember = switch (lowerName) {
            case 'a' -> isLower || isUpper;
            case 'c' -> c < ' ' || c == 127;
            case 'd' -> isDigit;
            case 'l' -> isLower;
            case 'p' -> c > ' ' && c < 127 && !isLower && !isUpper && !isDigit;
            case 's' -> c == ' ' || (c >= '\t' && c <= '\r');
            case 'u' -> isUpper;
            case 'w' -> isLower || isUpper || isDigit;
            case 'x' -> isDigit || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
            default -> c == 0;
        };
        return isMember != isComplement;
    }
}
