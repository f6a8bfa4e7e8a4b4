package io.holdfast.cli.doctor;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LimitInfo;
import io.holdfast.core.model.Limit;
import java.util.List;
import java.util.Optional;

/** Recommends the shares of a new cluster to one that has none, as after an upgrade. */
final class SharesCheck {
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
        List<String> commands = Limit.SHARES.stream()
                .filter(share ->
                        limits.stream().anyMatch(it -> it.name().equals(share.key()) && it.most() == it.highest()))
                .map(it -> ShellWords.program() + " cluster limits " + it.key() + "=" + it.usual() + options)
                .toList();
        String problem = "data or one principal can fill the store, which then refuses all new locks; set shares above"
                + " the use that 'cluster limits' shows";
        return commands.size() < Limit.SHARES.size()
                ? Optional.empty()
                : Optional.of(new Finding("shares", Finding.State.NOTE, List.of(problem), commands));
    }
}
