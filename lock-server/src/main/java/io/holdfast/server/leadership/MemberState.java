package io.holdfast.server.leadership;

import io.holdfast.server.health.Trouble;
import java.util.List;

/**
 * What a member says about itself at its client port.
 *
 * @param appliedIndex the log index of its lock table
 * @param isServing whether it is ready; for a version that does not say that, whether it knows a leader
 * @param troubles its problems, the worst first
 * @param hasExpiredCertificate whether clients can open no further connections to it
 * @param canTryPorts whether its version can try the ports of other members
 */
public record MemberState(
        long appliedIndex,
        boolean isServing,
        List<Trouble> troubles,
        boolean hasExpiredCertificate,
        boolean canTryPorts) {
    /** Copies the list. */
    public MemberState {
        troubles = List.copyOf(troubles);
    }
}
