package io.holdfast.core;

import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.RequestedLock;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides whether a session would wait for itself: its wait never ends unless it releases something, and would end if
 * it did. Repeats until no further owner can continue.
 */
final class NaiveDeadlock {
    private final List<NaiveClaim> claims;
    private final List<NaiveClaim> ending = new ArrayList<>();

    /** The session that releases nothing; null if all release their locks. */
    private final List<NaiveLease> keeping;

    private NaiveDeadlock(List<NaiveClaim> claims, List<NaiveLease> keeping) {
        this.claims = claims;
        this.keeping = keeping;
    }

    /**
     * Decides before the session waits.
     *
     * @param claims all claims; waiting ones in queue order
     */
    static boolean isDeadlock(List<NaiveClaim> claims, NaiveLease session, List<RequestedLock> requestedLocks) {
        List<NaiveClaim> others =
                claims.stream().filter(it -> it.lease != session).toList();
        return !canEnd(claims, List.of(session), session, requestedLocks)
                && canEnd(others, List.of(), session, requestedLocks);
    }

    private static boolean canEnd(
            List<NaiveClaim> claims, List<NaiveLease> keeping, NaiveLease session, List<RequestedLock> requestedLocks) {
        List<NaiveClaim> all = new ArrayList<>(claims);
        NaiveLockSet lockSet = new NaiveLockSet();
        for (RequestedLock requestedLock : requestedLocks) {
            NaiveClaim asked = new NaiveClaim(requestedLock.name(), session, 0, 0, 0, 0, requestedLock.terms());
            asked.lockSet = lockSet;
            lockSet.claims.add(asked);
            all.add(asked);
        }
        NaiveDeadlock question = new NaiveDeadlock(all, keeping);
        question.removeFinished();
        return question.ending.containsAll(lockSet.claims);
    }

    private void removeFinished() {
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (NaiveClaim claim : claims) {
                List<NaiveClaim> together = claim.lockSet == null ? List.of(claim) : claim.lockSet.claims;
                if (!claim.isHeld()
                        && !ending.contains(claim)
                        && together.stream().allMatch(this::hasRoom)) {
                    ending.addAll(together);
                    hasChanged = true;
                }
            }
        }
    }

    private boolean isBlocked(NaiveLease party) {
        return keeping.contains(party)
                || claims.stream().anyMatch(it -> it.lease == party && !it.isHeld() && !ending.contains(it));
    }

    private boolean hasRoom(NaiveClaim claim) {
        List<HoldMode> kept = new ArrayList<>(claims.stream()
                .filter(it -> it.isHeld() && it.name.equals(claim.name) && isBlocked(it.lease))
                .map(it -> it.terms.mode())
                .toList());
        for (NaiveClaim ahead : claims) {
            if (ahead == claim) {
                break;
            }
            if (!ahead.isHeld() && ahead.name.equals(claim.name)) {
                if (!ending.contains(ahead)) {
                    return false;
                }
                if (isBlocked(ahead.lease)) {
                    kept.add(ahead.terms.mode());
                }
            }
        }
        return fits(kept, claim.terms.mode());
    }

    private static boolean fits(List<HoldMode> kept, HoldMode mode) {
        return switch (mode) {
            case HoldMode.Exclusive it -> kept.isEmpty();
            case HoldMode.Shared it -> !kept.contains(HoldMode.EXCLUSIVE);
            case HoldMode.Permits it ->
                kept.stream()
                                        .mapToInt(one -> ((HoldMode.Permits) one).permits())
                                        .sum()
                                + it.permits()
                        <= it.capacity();
        };
    }
}
