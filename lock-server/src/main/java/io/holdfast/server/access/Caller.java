package io.holdfast.server.access;

import io.holdfast.core.command.Command;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import java.util.List;

/**
 * The sender of a request.
 *
 * @param name the principal; empty if the request has no credentials
 * @param rules the permissions
 * @param isForwarded whether another node received the request from this caller
 */
public record Caller(String name, List<AccessRule> rules, boolean isForwarded) {
    private static final List<AccessRule> EVERYTHING =
            List.of(AccessRule.newBuilder().setPermission(Permission.ADMIN).build());

    /** Another node, or this one. */
    public static final Caller NODE = new Caller("", EVERYTHING, true);

    /** A request without credentials, while none are required. */
    public static final Caller ANYBODY = new Caller("", EVERYTHING, false);

    /** A request that was refused because of its credentials. */
    public static final Caller UNKNOWN = new Caller("", List.of(), false);

    /** A request that proves with its TLS handshake that its sender has the key of {@code tls.ca}. */
    static final Caller AUTHORITY = new Caller("(authority)", EVERYTHING, false);

    /**
     * A request with the certificate of a member's or an invited node's host, as {@code holdfast setup} sends it. This
     * caller can only read the state of the nodes.
     */
    static final Caller HOST = new Caller("(host)", List.of(), false);

    /** A request with an administrator's token from the file {@code access.tokens}, before its import. */
    public static final Caller OPERATOR = new Caller("(access.tokens)", EVERYTHING, false);

    /** A request with the certificate of a member, with {@code access.member-certificates: admin}. */
    static final Caller MEMBER = new Caller("(member)", EVERYTHING, false);

    /** Copies the list. */
    public Caller {
        rules = List.copyOf(rules);
    }

    /** {@return the name of the principal; empty if the caller is none} */
    public String principal() {
        return name.startsWith("(") ? "" : name;
    }

    /** Names this caller as the sender of a command, so that the lock table checks whose leases it uses. */
    public Command sends(Command command) {
        return isAdministrator() || !command.usesLease() ? command : new Command.FromPrincipal(name, command);
    }

    /** {@return the same caller, whose request another node has forwarded} */
    public Caller forwarded() {
        return new Caller(name, rules, true);
    }

    /**
     * Checks a permission.
     *
     * @param wanted the permission
     * @param prefix the name of a lock, or a name prefix; empty for all locks
     */
    public boolean can(Permission wanted, String prefix) {
        for (AccessRule rule : rules) {
            if (includes(rule.getPermission(), wanted) && prefix.startsWith(rule.getPrefix())) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether there is any lock for which the caller has a permission} */
    public boolean canSomewhere(Permission wanted) {
        return rules.stream().anyMatch(rule -> includes(rule.getPermission(), wanted));
    }

    /** {@return whether the caller can do everything} */
    public boolean isAdministrator() {
        return can(Permission.ADMIN, "");
    }

    /** {@return the name prefixes of all locks for which the caller has a permission} */
    public List<String> prefixes(Permission wanted) {
        return rules.stream()
                .filter(rule -> includes(rule.getPermission(), wanted))
                .map(AccessRule::getPrefix)
                .distinct()
                .toList();
    }

    private static boolean includes(Permission given, Permission wanted) {
        return given == wanted
                || given == Permission.ADMIN
                || (wanted == Permission.READ
                        && given != Permission.PERMISSION_UNSPECIFIED
                        && given != Permission.BACKUP
                        && given != Permission.UNRECOGNIZED);
    }
}
