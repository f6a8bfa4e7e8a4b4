package io.holdfast.cli.doctor;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Notes that a cluster serves clients without credentials, that its hosts have had usable tokens, or that its
 * principals can use each other's ids.
 */
public final class AccessCheck {
    /** What to do about {@link #exposedTokens}. */
    public static final String REPLACEMENT =
            "make a new token with 'holdfast auth token NAME', and remove that one with 'holdfast auth revoke NAME ID'";

    private AccessCheck() {}

    /** {@return a sentence about the valid tokens that hosts have had in clear text; empty if there are none} */
    public static Optional<String> exposedTokens(AccessAdmin access) throws InterruptedException {
        List<String> ids = access.fileTokens().stream()
                .filter(AccessAdmin.FileToken::isExposed)
                .map(it -> it.token().id())
                .toList();
        return ids.isEmpty()
                ? Optional.empty()
                : Optional.of("hosts have had tokens of access.tokens in clear text (" + String.join(", ", ids)
                        + "), so the disk of a removed host keeps all permissions");
    }

    /**
     * {@return the recommendation; empty if there is none}
     *
     * @param options the connection options for the command that is shown
     * @param isLocal whether 'holdfast up' has started the cluster for a trial, which needs no permissions
     */
    static Optional<Finding> check(HoldfastClient client, ClusterStatus status, String options, boolean isLocal)
            throws InterruptedException {
        if (status.leader().isEmpty()) {
            return Optional.empty();
        }
        AccessAdmin access = client.admin().access();
        List<String> messages = new ArrayList<>();
        List<String> next = new ArrayList<>();
        try {
            AccessAdmin.Caller caller = access.caller();
            // The cluster is open only if it has also accepted this caller without a name. isRequired alone does not
            // prove that: it is false while a file access.tokens protects the nodes but is not imported yet.
            if (caller.name().isEmpty() && !caller.isRequired() && !isLocal) {
                messages.add(
                        "permissions are off, so a client without credentials can do all that an administrator can");
                String auth = ShellWords.program() + " auth ";
                next.add(auth + "create ops --allow admin --dir ops" + options);
                next.add(auth + "create APP --allow acquire=PREFIX --dir APP" + options + "  # for each application");
                next.add(". ops/ops.env && " + auth + "enable  # when all applications use their folders");
                next.add(
                        "without TLS, tokens can be read on the network; docs/operators/security.md#tls shows how to enable it");
            }
            // Asking as another principal would leave a refusal in the audit log.
            boolean isAdministrator = caller.permissions().stream()
                    .anyMatch(
                            it -> it.permission().equals("admin") && it.prefix().isEmpty());
            if (isAdministrator && !isLocal) {
                exposedTokens(access).ifPresent(it -> {
                    messages.add(it);
                    next.add(REPLACEMENT);
                });
            }
            if (isAdministrator && !access.areIdsBound() && !access.principals().isEmpty()) {
                messages.add("a principal that learns the id of another's owner or session can release its locks; bind"
                        + " the ids, unless two principals share one");
                next.add(ShellWords.program() + " auth bind" + options);
            }
        } catch (HoldfastException e) {
            return Optional.of(Finding.unknown("access", String.valueOf(e.getMessage())));
        }
        return messages.isEmpty()
                ? Optional.empty()
                : Optional.of(new Finding("access", Finding.State.NOTE, messages, next));
    }
}
