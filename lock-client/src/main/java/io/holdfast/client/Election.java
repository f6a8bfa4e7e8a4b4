package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** An election: the holder of its lock is the leader, and publishes its address. Thread safe. */
public final class Election {
    private final HoldfastClient client;
    private final String name;

    Election(HoldfastClient client, String name) {
        this.client = client;
        this.name = name;
    }

    /**
     * Waits until this process is the leader.
     *
     * @param value what the leader publishes, up to 4,096 bytes of UTF-8
     * @return the leadership; close it to resign. Its token fences what the leader does
     * @throws HoldfastException as {@link Locks#hold(LockRequest)}
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public HeldLock campaign(String value) throws InterruptedException {
        return client.locks().hold(request(value, LockRequest.FOREVER));
    }

    /**
     * Waits for a limited time until this process is the leader.
     *
     * @param value what the leader publishes, up to 4,096 bytes of UTF-8
     * @param maxWait how long to wait; zero does not wait
     * @return the leadership; empty if there is another leader
     * @throws HoldfastException as {@link Locks#hold(LockRequest)}
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public Optional<HeldLock> tryCampaign(String value, Duration maxWait) throws InterruptedException {
        return Optional.ofNullable(
                client.locks().tryHold(request(value, maxWait), RenewalTerms.PLAIN, KeepAlive.NO_LISTENER));
    }

    /**
     * Publishes another value as the leader.
     *
     * @param leadership the result of {@link #campaign}
     * @param value up to 4,096 bytes of UTF-8
     * @throws HoldfastException.LeaseLost if this process is no longer the leader
     * @throws HoldfastException if no leader of the cluster answers in time, or the value is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public void proclaim(HeldLock leadership, String value) throws InterruptedException {
        Grant grant = leadership.grants().get(0);
        Proclamation result = client.holds().proclaim(name, grant.owner(), OptionalLong.of(grant.token()), value);
        if (result instanceof Proclamation.NotHeld) {
            throw new HoldfastException.LeaseLost(
                    name, grant.token(), Loss.NOT_HELD, "this process is no longer the leader");
        }
    }

    /**
     * Reports the leader to a listener; see {@link Watches#observe}.
     *
     * @param listener receives the present leader and each change
     * @return the watch, to be closed
     */
    public Watch observe(ElectionListener listener) {
        return client.watches().observe(name, listener);
    }

    private LockRequest request(String value, Duration maxWait) {
        return LockRequest.of(name).withValue(value).withMaxWait(maxWait);
    }
}
