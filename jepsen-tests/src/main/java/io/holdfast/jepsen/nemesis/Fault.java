package io.holdfast.jepsen.nemesis;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/**
 * A fault that is present.
 *
 * @param what a description for people
 * @param end repairs it, and returns what shows that it took effect; empty if nothing does
 * @param violations what the nemesis itself has seen the cluster do wrong; complete after the repair
 * @param absentNodes the names of the nodes that cannot be part of a majority meanwhile
 */
record Fault(String what, Supplier<String> end, Collection<String> violations, List<String> absentNodes) {
    Fault(String what, Supplier<String> end, Collection<String> violations) {
        this(what, end, violations, List.of());
    }

    Fault(String what, Supplier<String> end) {
        this(what, end, List.of());
    }

    /** {@return a fault without an effect, for a nemesis that found nothing to disturb} */
    static Fault none(String why) {
        return new Fault(why, () -> "");
    }

    Fault withAbsentNodes(List<String> names) {
        return new Fault(what, end, violations, names);
    }
}
