package io.holdfast.redis.value;

import io.holdfast.core.keyspace.Budget;

/** Matches patterns with {@code *}, {@code ?}, {@code [a-z]} and {@code \} as Redis does. */
public final class GlobPattern {
    /** The characters of a pattern that are looked at for one unit of work. */
    private static final int STEPS_PER_UNIT = 8;

    private GlobPattern() {}

    /**
     * Matches a text in a time that grows with the product of both lengths at most.
     *
     * @param pattern the pattern
     * @param text the text
     * @param budget is charged while the match proceeds
     * @return whether the whole text matches
     * @throws io.holdfast.core.keyspace.OverBudgetException if the match takes too long
     */
    public static boolean matches(String pattern, String text, Budget budget) {
        long steps = 0;
        int p = 0;
        int t = 0;
        int star = -1;
        int starText = 0;
        while (t < text.length()) {
            // A class of characters can extend to the end of the pattern.
            steps += p < pattern.length() && pattern.charAt(p) == '[' ? pattern.length() - p : 1;
            if (steps >= STEPS_PER_UNIT) {
                budget.chargeWork(steps / STEPS_PER_UNIT);
                steps %= STEPS_PER_UNIT;
            }
            int next = p < pattern.length() && pattern.charAt(p) != '*' ? matchOne(pattern, p, text.charAt(t)) : -1;
            if (next >= 0) {
                p = next;
                t++;
            } else if (p < pattern.length() && pattern.charAt(p) == '*') {
                star = p++;
                starText = t;
            } else if (star >= 0) {
                p = star + 1;
                t = ++starText;
            } else {
                return false;
            }
        }
        budget.chargeWork((pattern.length() - p) / STEPS_PER_UNIT);
        while (p < pattern.length() && pattern.charAt(p) == '*') {
            p++;
        }
        return p == pattern.length();
    }

    /** {@return where the pattern continues after one character; -1 if the character does not match} */
    private static int matchOne(String pattern, int start, char c) {
        int p = start;
        switch (pattern.charAt(p)) {
            case '?' -> {
                return p + 1;
            }
            case '[' -> {
                p++;
                boolean negated = p < pattern.length() && pattern.charAt(p) == '^';
                p += negated ? 1 : 0;
                boolean match = false;
                for (; p < pattern.length() && pattern.charAt(p) != ']'; p++) {
                    if (pattern.charAt(p) == '\\' && p + 1 < pattern.length()) {
                        p++;
                        match |= pattern.charAt(p) == c;
                    } else if (p + 2 < pattern.length() && pattern.charAt(p + 1) == '-') {
                        char from = (char) Math.min(pattern.charAt(p), pattern.charAt(p + 2));
                        char to = (char) Math.max(pattern.charAt(p), pattern.charAt(p + 2));
                        match |= c >= from && c <= to;
                        p += 2;
                    } else {
                        match |= pattern.charAt(p) == c;
                    }
                }
                return match != negated ? Math.min(p + 1, pattern.length()) : -1;
            }
            case '\\' -> {
                p += p + 1 < pattern.length() ? 1 : 0;
                return pattern.charAt(p) == c ? p + 1 : -1;
            }
            default -> {
                return pattern.charAt(p) == c ? p + 1 : -1;
            }
        }
    }
}
