package io.holdfast.redis.value;

import io.holdfast.core.keyspace.Budget;
import java.util.ArrayList;
import java.util.List;

/** The longest common subsequence of two strings. If there are several, it is the one that Redis finds. */
public final class CommonSubsequence {
    private final String one;
    private final List<Match> matches;

    /** Finds the subsequence. Work and memory grow with the product of the lengths, and are charged first. */
    public CommonSubsequence(String one, String other, Budget budget) {
        this.one = one;
        this.matches = matches(one, other, budget);
    }

    /** {@return the number of its characters} */
    public int length() {
        return matches.stream().mapToInt(Match::length).sum();
    }

    /** {@return the number of its parts whose characters follow each other in both strings} */
    public int parts() {
        return matches.size();
    }

    /** {@return its characters} */
    public String text() {
        StringBuilder common = new StringBuilder();
        matches.reversed().forEach(it -> common.append(one, it.inOne, it.inOne + it.length));
        return common.toString();
    }

    /** {@return the reply to {@code LCS} with the option {@code IDX}: where the parts are in both strings} */
    public RedisReply ranges(long minLength, boolean withLengths) {
        List<RedisReply> ranges = matches.stream()
                .filter(it -> it.length >= minLength)
                .map(it -> it.reply(withLengths))
                .toList();
        return new RedisReply.Mapping(List.of(
                new RedisReply.Bulk("matches"),
                new RedisReply.Array(ranges),
                new RedisReply.Bulk("len"),
                new RedisReply.Int(length())));
    }

    /** Consecutive characters that both strings have, by where they begin. */
    private record Match(int inOne, int inOther, int length) {
        RedisReply reply(boolean withLength) {
            List<RedisReply> items = new ArrayList<>(List.of(range(inOne), range(inOther)));
            if (withLength) {
                items.add(new RedisReply.Int(length));
            }
            return new RedisReply.Array(items);
        }

        private RedisReply range(int first) {
            return new RedisReply.Array(List.of(new RedisReply.Int(first), new RedisReply.Int(first + length - 1L)));
        }
    }

    /** {@return the parts of the subsequence, beginning with the last} */
    private static List<Match> matches(String one, String other, Budget budget) {
        int width = other.length() + 1;
        long cells = (one.length() + 1L) * width;
        budget.chargeWork(cells);
        budget.chargeMemory(Integer.BYTES * cells);
        // The length of the result for each pair of prefixes.
        int[] lengths = new int[(int) cells];
        for (int i = 1; i <= one.length(); i++) {
            for (int j = 1; j < width; j++) {
                int cell = i * width + j;
                lengths[cell] = one.charAt(i - 1) == other.charAt(j - 1)
                        ? lengths[cell - width - 1] + 1
                        : Math.max(lengths[cell - width], lengths[cell - 1]);
            }
        }
        List<Match> matches = new ArrayList<>();
        int i = one.length();
        int j = other.length();
        while (i > 0 && j > 0) {
            int end = i;
            while (i > 0 && j > 0 && one.charAt(i - 1) == other.charAt(j - 1)) {
                i--;
                j--;
            }
            if (i < end) {
                matches.add(new Match(i, j, end - i));
            } else if (lengths[(i - 1) * width + j] > lengths[i * width + j - 1]) {
                i--;
            } else {
                j--;
            }
        }
        budget.releaseMemory(Integer.BYTES * cells);
        return matches;
    }
}
