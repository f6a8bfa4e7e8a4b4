package io.holdfast.jepsen.nemesis;

import java.util.Optional;
import java.util.Random;

/** Causes one kind of fault. */
interface Nemesis {
    /**
     * Starts a fault.
     *
     * @param targets what it may disturb; other faults may be present already
     * @param random the source of all its choices, so that a seed repeats them
     */
    Fault start(FaultTargets targets, Random random);

    /** {@return the same, or nothing if the fault is not possible at the moment} */
    default Optional<Fault> tryStart(FaultTargets targets, Random random) {
        return Optional.of(start(targets, random));
    }
}
