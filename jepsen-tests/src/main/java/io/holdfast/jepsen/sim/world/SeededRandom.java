package io.holdfast.jepsen.sim.world;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Random numbers that follow from a seed. Each part of a simulation has its own source, so that a part can be left out
 * with little effect on the others.
 */
public final class SeededRandom {
    private static final long GOLDEN = 0x9E37_79B9_7F4A_7C15L;

    private final long seed;
    private final SplittableRandom random;

    /** Creates a source. */
    public SeededRandom(long seed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
    }

    /** {@return the source of one part; it does not depend on the numbers that were taken from this one} */
    public SeededRandom of(long part) {
        return new SeededRandom((seed ^ (part * GOLDEN)) * 0xBF58_476D_1CE4_E5B9L + part);
    }

    /** {@return true once in so many times on average} */
    public boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    /** {@return a number between two others, both included} */
    public long between(long min, long max) {
        return random.nextLong(min, max + 1);
    }

    /** {@return one of the elements} */
    public <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** {@return any number} */
    public long any() {
        return random.nextLong();
    }

    /** {@return a duration near the usual one, and sometimes up to 16 times as long} */
    public long about(long usualNanos) {
        long max = random.nextInt(32) == 0 ? 16 * usualNanos : 2 * usualNanos;
        return random.nextLong(usualNanos / 4, max + 1);
    }
}
