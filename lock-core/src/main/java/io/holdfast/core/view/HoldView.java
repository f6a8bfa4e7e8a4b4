package io.holdfast.core.view;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.Optional;

/**
 * A hold at the applied index of the query.
 *
 * @param name the lock
 * @param owner the owner that holds the lock
 * @param label who that is, for people; may be empty
 * @param token the fencing token
 * @param logIndex the index of the entry that granted the lock
 * @param ttlNanos the TTL of its lease, in ns
 * @param heldNanos the time since the grant, in ns of lease time, ≥ 0
 * @param remainingNanos the remaining time of the lease, in ns of lease time, ≥ 0
 * @param terms the mode, value and lock-delay of the hold
 * @param notice the revocation notice. If present, the holder should release the lock before the grace period ends
 * @param isFromBackup whether it was granted before the last restore from a backup; then its token is not current
 */
public record HoldView(
        LockName name,
        LeaseOwner owner,
        String label,
        FencingToken token,
        long logIndex,
        long ttlNanos,
        long heldNanos,
        long remainingNanos,
        HoldTerms terms,
        Optional<RevocationNoticeView> notice,
        boolean isFromBackup) {}
