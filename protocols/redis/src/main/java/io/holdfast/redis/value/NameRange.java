package io.holdfast.redis.value;

import io.holdfast.core.keyspace.Budget;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Function;

/** The members of a sorted set between two names, for {@code ZRANGEBYLEX} and its relatives. */
public final class NameRange {
    private final Bound min;
    private final Bound max;

    /**
     * Reads the two bounds as a command gives them.
     *
     * @throws CommandException if one is neither "-" nor "+", and does not begin with a bracket
     */
    public NameRange(String min, String max) {
        this.min = Bound.of(min);
        this.max = Bound.of(max);
    }

    /**
     * One end of the range.
     *
     * @param infinity -1 if it is before all names, 1 if it is after all, otherwise 0
     */
    private record Bound(int infinity, String name, boolean isIncluded) {
        static Bound of(String argument) {
            if (argument.equals("-") || argument.equals("+")) {
                return new Bound(argument.equals("-") ? -1 : 1, "", false);
            }
            if (!argument.startsWith("(") && !argument.startsWith("[")) {
                throw new CommandException("ERR min or max not valid string range item");
            }
            return new Bound(0, argument.substring(1), argument.startsWith("["));
        }

        /**
         * {@return whether a member is on the permitted side of this bound} {@code side} is -1 if this is the lower
         * bound, and 1 if it is the upper bound.
         */
        boolean admits(Budget budget, String member, int side) {
            budget.chargeWork(1 + Math.min(name.length(), member.length()) / 8);
            int order = infinity != 0 ? infinity : Integer.signum(name.compareTo(member));
            return order == side || (order == 0 && isIncluded);
        }
    }

    /**
     * {@return the members from the first one in the range up to, but without, the first one beyond it} As in Redis,
     * the result is exactly the range only if all members of the set have the same score.
     */
    public <T> List<T> select(NavigableSet<T> members, Function<T, String> nameOf, boolean reverse, Budget budget) {
        List<T> selected = new ArrayList<>();
        if (members.isEmpty()
                || !min.admits(budget, nameOf.apply(members.last()), -1)
                || !max.admits(budget, nameOf.apply(members.first()), 1)) {
            return selected;
        }
        int direction = reverse ? -1 : 1;
        for (T member : reverse ? members.descendingSet() : members) {
            if (selected.isEmpty() && !(reverse ? max : min).admits(budget, nameOf.apply(member), -direction)) {
                continue;
            }
            if (!(reverse ? min : max).admits(budget, nameOf.apply(member), direction)) {
                break;
            }
            selected.add(member);
        }
        return selected;
    }
}
