package io.holdfast.jepsen.support;

/** How often a test repeats a scenario that can fail by chance. */
public final class Rounds {
    private Rounds() {}

    /** {@return the system property {@code holdfast.rounds}, or a small default for the ordinary build} */
    public static int orElse(int few) {
        return Integer.getInteger("holdfast.rounds", few);
    }
}
