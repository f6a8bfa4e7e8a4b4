package io.holdfast.client;

import io.holdfast.guard.FencingHold;
import java.util.List;

/**
 * Several locks that were granted to this process with one token. Thread safe.
 *
 * @param token the fencing token of all of them
 * @param grants one for each lock, sorted by name, at least one. They have one lease: the renewal of one renews all,
 *     also with {@link HoldfastClient#keepAlive}
 */
public record LockSetGrant(long token, List<Grant> grants) implements FencingHold {
    /** Copies the list. */
    public LockSetGrant {
        grants = List.copyOf(grants);
    }

    /** {@return the names of the locks, sorted} */
    public List<String> names() {
        return grants.stream().map(Grant::name).toList();
    }

    /** {@return the one-shot owner or session that holds the locks} */
    public Owner owner() {
        return grants.get(0).owner();
    }

    /** {@return whether this process may still rely on all the locks; see {@link Grant#isHeld()}} */
    public boolean isHeld() {
        return grants.stream().allMatch(Grant::isHeld);
    }

    /**
     * Throws an exception unless all the locks are held. Needs no network.
     *
     * @throws HoldfastException.LeaseLost as {@link Grant#check}
     */
    @Override
    public void check() {
        grants.forEach(Grant::check);
    }

    @Override
    public boolean isExclusive() {
        return grants.stream().allMatch(Grant::isExclusive);
    }
}
