package io.holdfast.core;

import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Claims that were granted together, in the order of their names, without those that have ended. */
final class NaiveLockSet {
    final List<NaiveClaim> claims = new ArrayList<>();
    final List<RequestIdentity> requests = new ArrayList<>();

    /** The names in the last request. Empty while it waits, and if that came below feature level 9. */
    final Set<LockName> grantedNames = new HashSet<>();

    boolean answers(RequestIdentity request) {
        return requests.stream().anyMatch(request::isSameAs);
    }

    boolean isFor(List<RequestedLock> requestedLocks) {
        return claims.size() == requestedLocks.size()
                && requestedLocks.stream()
                        .allMatch(requestedLock -> claims.stream()
                                .anyMatch(it -> it.name.equals(requestedLock.name())
                                        && it.terms
                                                .mode()
                                                .equals(requestedLock.terms().mode())));
    }
}
