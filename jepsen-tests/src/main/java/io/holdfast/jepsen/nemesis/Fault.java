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
 */
record Fault(String what, Supplier<String> end, Collection<String> violations) {
    Fault(String what, Supplier<String> end) {
        this(what, end, List.of());
    }
}
