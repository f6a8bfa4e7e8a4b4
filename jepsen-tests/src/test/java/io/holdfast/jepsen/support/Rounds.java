package io.holdfast.jepsen.support;

/** How often a test repeats a scenario that can fail by chance. */
public final class Rounds {
    private Rounds() {}

    /**
     * {@return the system property {@code holdfast.rounds}; without it a few, or five times as many in a nightly run}
     */
    public static int orElse(int few) {
        return Integer.getInteger("holdfast.rounds", Boolean.getBoolean("holdfast.nightly") ? 5 * few : few);
    }
}
