package io.holdfast.cli.doctor;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.core.model.FeatureLevel;
import java.util.List;
import java.util.Optional;

/** Recommends {@code holdfast auth bind} to a cluster whose principals can use each other's ids. */
final class AccessCheck {
    private AccessCheck() {}

    /**
     * {@return the recommendation; empty if there is none}
     *
     * @param options the connection options for the command that is shown
     */
    static Optional<Finding> check(HoldfastClient client, ClusterStatus status, String options)
            throws InterruptedException {
        if (status.leader().isEmpty()
                || status.nodes().stream().noneMatch(node -> node.featureLevel() >= FeatureLevel.LEASE_OWNERSHIP)) {
            return Optional.empty();
        }
        AccessAdmin access = client.admin().access();
        try {
            // Asking as another principal would leave a refusal in the audit log.
            boolean isAdministrator = access.caller().permissions().stream()
                    .anyMatch(
                            it -> it.permission().equals("admin") && it.prefix().isEmpty());
            if (!isAdministrator || access.areIdsBound() || access.principals().isEmpty()) {
                return Optional.empty();
            }
        } catch (HoldfastException e) {
            return Optional.of(Finding.unknown("access", String.valueOf(e.getMessage())));
        }
        return Optional.of(new Finding(
                "access",
                Finding.State.NOTE,
                List.of("a principal that learns the id of another's owner or session can release its locks; bind the"
                        + " ids, unless two principals share one"),
                List.of(ShellWords.program() + " auth bind" + options)));
    }
}
