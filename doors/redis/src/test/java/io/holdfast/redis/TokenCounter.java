package io.holdfast.redis;

import io.holdfast.redis.keyspace.KeyHolds;
import java.util.Optional;

/** Replaces the lock table for a keyspace: counts tokens, and no other client holds a lock. */
public final class TokenCounter implements KeyHolds {
    private long last;

    /** Continues after a token. */
    public TokenCounter(long last) {
        this.last = last;
    }

    long last() {
        return last;
    }

    @Override
    public Optional<OtherHold> otherHold(String name) {
        return Optional.empty();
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
