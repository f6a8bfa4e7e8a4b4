package io.holdfast.guard;

import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;

/**
 * A value in the memory of one process that refuses writes with stale tokens. Thread safe.
 *
 * <p>Protects the value from late threads of this process, and from late requests to it. The newest token is kept in
 * memory, like the value.
 *
 * @param <T> type of the value; should be immutable, because readers get the object itself
 */
public final class FencedResource<T> {
    private final String name;
    private final WritesPerGrant writes;
    private final ReentrantLock lock = new ReentrantLock(); // guards the two below, which change together
    private T value;
    private NewestTokens.Newest newest = NewestTokens.Newest.NONE;

    /**
     * A value to which each token may write many times.
     *
     * @param name for messages
     * @param value at first
     */
    public FencedResource(String name, T value) {
        this(name, value, WritesPerGrant.MANY);
    }

    /**
     * A value with a policy for repeated tokens.
     *
     * @param name for messages
     * @param value at first
     * @param writes whether a token may write once or many times
     */
    public FencedResource(String name, T value, WritesPerGrant writes) {
        this.name = name;
        this.value = value;
        this.writes = writes;
    }

    /**
     * Writes, unless the token is stale.
     *
     * @param token of the grant under which to write
     * @param change computes the new value from the present one; not called if the token is stale. If it throws an
     *     exception, nothing has changed
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     * @throws IllegalArgumentException if the token is below 1
     */
    public WriteResult write(long token, UnaryOperator<T> change) {
        Tokens.requireToken(token);
        lock.lock();
        try {
            if (!newest.accepts(token, true, writes)) {
                throw new StaleTokenException(name, token, newest.seen());
            }
            value = change.apply(value);
            newest = newest.with(token, true);
            return WriteResult.ACCEPTED;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Writes, unless the lock is known to have ended or its token is stale.
     *
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param change as in {@link #write(long, UnaryOperator)}
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     */
    public WriteResult write(FencingHold hold, UnaryOperator<T> change) {
        return write(Tokens.of(hold), change);
    }

    /** {@return the present value; needs no lock} */
    public T read() {
        lock.lock();
        try {
            return value;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reads with a token. From then on, earlier holders are refused, so the value stays the same until this holder or a
     * later one writes.
     *
     * @param token of the grant under which to read
     * @return the present value
     * @throws StaleTokenException if the token is stale
     * @throws IllegalArgumentException if the token is below 1
     */
    public T read(long token) {
        Tokens.requireToken(token);
        lock.lock();
        try {
            if (!newest.accepts(token, false, writes)) {
                throw new StaleTokenException(name, token, newest.seen());
            }
            newest = newest.with(token, false);
            return value;
        } finally {
            lock.unlock();
        }
    }

    /** {@return the newest token that has written or read; empty if there is none} */
    public OptionalLong newestToken() {
        lock.lock();
        try {
            return newest.seen() == 0 ? OptionalLong.empty() : OptionalLong.of(newest.seen());
        } finally {
            lock.unlock();
        }
    }
}
