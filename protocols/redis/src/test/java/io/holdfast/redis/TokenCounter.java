package io.holdfast.redis;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.KeyHolds;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Replaces the lock table for a keyspace: counts tokens, and no other client holds a lock. */
public final class TokenCounter implements KeyHolds {
    /** The wall clock stands still unless a test needs it, so that equal commands have equal results. */
    private LongSupplier wallClock = () -> 1_800_000_000_000L;

    private long last;
    private int level = FeatureLevel.NEWEST;

    /** Continues after a token. */
    public TokenCounter(long last) {
        this.last = last;
    }

    public TokenCounter withRealClock() {
        wallClock = System::currentTimeMillis;
        return this;
    }

    public TokenCounter atLevel(int featureLevel) {
        level = featureLevel;
        return this;
    }

    @Override
    public int featureLevel() {
        return level;
    }

    long last() {
        return last;
    }

    @Override
    public Optional<OtherHold> otherHold(String name) {
        return Optional.empty();
    }

    @Override
    public long wallTimeMillis() {
        return wallClock.getAsLong();
    }

    @Override
    public long nextToken() {
        return ++last;
    }

    @Override
    public void acquired(String name, String owner, String principal, long token, long deadlineMillis) {}

    @Override
    public void renewed(String name, long deadlineMillis) {}

    @Override
    public void released(String name, boolean expired) {}
}
