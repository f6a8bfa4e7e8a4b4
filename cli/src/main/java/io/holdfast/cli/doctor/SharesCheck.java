package io.holdfast.cli.doctor;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LimitInfo;
import io.holdfast.core.model.Limit;
import java.util.List;
import java.util.Optional;

/** Recommends shares of the store to a cluster that has none, as after an upgrade. */
final class SharesCheck {
    private static final List<Limit> SHARES = List.of(Limit.STORE_PERCENT_FOR_DATA, Limit.STORE_PERCENT_PER_PRINCIPAL);

    private SharesCheck() {}

    /**
     * {@return the recommendation; empty if there is none}
     *
     * @param options the connection options for the command that is shown
     */
    static Optional<Finding> check(HoldfastClient client, ClusterStatus status, String options)
            throws InterruptedException {
        try {
            return status.leader().isEmpty()
                    ? Optional.empty()
                    : check(client.admin().limits(), options);
        } catch (HoldfastException e) {
            return Optional.empty(); // other checks report a missing permission or answer
        }
    }

    static Optional<Finding> check(List<LimitInfo> limits, String options) {
        for (Limit share : SHARES) {
            if (limits.stream().noneMatch(it -> it.name().equals(share.key()) && it.most() == share.highest())) {
                return Optional.empty();
            }
        }
        return Optional.of(new Finding(
                "shares",
                Finding.State.NOTE,
                List.of("data or one principal can fill the store, which then refuses all new locks; set shares above"
                        + " the use that 'cluster limits' shows"),
                SHARES.stream()
                        .map(it -> ShellWords.program() + " cluster limits " + it.key() + "=" + it.usual() + options)
                        .toList()));
    }
}
