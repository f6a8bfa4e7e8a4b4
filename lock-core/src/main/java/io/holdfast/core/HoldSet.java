package io.holdfast.core;

import io.holdfast.core.history.Digest;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import java.util.ArrayList;
import java.util.List;

/** The holds that were granted together with one token, without those that have ended. */
final class HoldSet {
    /** In the order of their names. */
    final List<Hold> holds = new ArrayList<>();

    /** The requests that these holds answer: the acquire that got them, and later acquires of the same session. */
    List<RequestIdentity> requests;

    /** The {@link #hashOf} the locks in the last request; 0 if that came below feature level 9. */
    int hash;

    HoldSet(List<RequestIdentity> requests, int hash) {
        this.requests = requests;
        this.hash = hash;
    }

    /** Hashes the names of locks that are sorted by name. The result is never 0. */
    static int hashOf(List<RequestedLock> locks) {
        Digest digest = new Digest();
        locks.forEach(lock -> digest.add(lock.name().value()));
        return (int) digest.value() | 1;
    }

    /** Whether a request for these locks can be a copy of the last one. Some of them can have ended. */
    boolean wasGrantedAs(List<RequestedLock> requested) {
        return hash == 0 ? matches(requested) : hash == hashOf(requested) && isPartOf(requested);
    }

    /** Whether the set consists of exactly these locks in these modes. */
    boolean matches(List<RequestedLock> requested) {
        return holds.size() == requested.size() && isPartOf(requested);
    }

    /** Whether each hold is one of these locks in its mode. The locks are sorted by name. */
    private boolean isPartOf(List<RequestedLock> requested) {
        int found = 0;
        for (RequestedLock lock : requested) {
            if (found < holds.size()
                    && holds.get(found).name().equals(lock.name())
                    && holds.get(found).terms.mode().equals(lock.terms().mode())) {
                found++;
            }
        }
        return found == holds.size();
    }
}
