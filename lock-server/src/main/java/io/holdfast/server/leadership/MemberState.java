package io.holdfast.server.leadership;

import io.holdfast.server.health.Trouble;
import java.util.List;

/**
 * What a member says about itself at its client port.
 *
 * @param appliedIndex the log index of its lock table
 * @param isServing whether it is ready
 * @param troubles its problems, the worst first
 * @param hasExpiredCertificate whether clients can open no further connections to it
 */
public record MemberState(long appliedIndex, boolean isServing, List<Trouble> troubles, boolean hasExpiredCertificate) {
    /** Copies the list. */
    public MemberState {
        troubles = List.copyOf(troubles);
    }
}
