package io.holdfast.core;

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

    HoldSet(List<RequestIdentity> requests) {
        this.requests = requests;
    }

    /** Whether the set consists of exactly these locks in these modes. */
    boolean matches(List<RequestedLock> requested) {
        return holds.size() == requested.size() && isPartOf(requested);
    }

    /** Whether each hold is one of these locks in its mode. The locks are sorted by name. */
    boolean isPartOf(List<RequestedLock> requested) {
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
