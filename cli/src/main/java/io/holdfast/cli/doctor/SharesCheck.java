package io.holdfast.cli.doctor;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LimitInfo;
import io.holdfast.core.model.Bounds;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Recommends the shares of a new cluster to one that has none, as after an upgrade. */
final class SharesCheck {
    /** Client commands run without the jar of the lock core, so they can use only its compile-time constants. */
    private static final Map<String, Integer> SHARES = Map.of(
            "store-percent-for-data",
            Bounds.DEFAULT_PERCENT_FOR_DATA,
            "store-percent-per-principal",
            Bounds.DEFAULT_PERCENT_PER_PRINCIPAL);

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
        List<String> commands = limits.stream()
                .filter(it -> SHARES.containsKey(it.name()) && it.most() == it.highest())
                .map(it ->
                        ShellWords.program() + " cluster limits " + it.name() + "=" + SHARES.get(it.name()) + options)
                .toList();
        String problem = "data or one principal can fill the store, which then refuses all new locks; set shares above"
                + " the use that 'cluster limits' shows";
        return commands.size() < SHARES.size()
                ? Optional.empty()
                : Optional.of(new Finding("shares", Finding.State.NOTE, List.of(problem), commands));
    }
}
