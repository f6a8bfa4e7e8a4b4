package io.holdfast.core;

import io.holdfast.core.Requests.CommandContext;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.LeaseRights;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a principal may use a session or hold whose id it knows. The node has already checked the permissions
 * for the locks that a command names. Changes nothing.
 */
final class Ownership {
    private final State state;

    Ownership(State state) {
        this.state = state;
    }

    /** Refuses a command, with or without its sender. */
    Optional<Outcome> refusal(Command command) {
        Optional<Outcome> ofSender = command instanceof Command.FromPrincipal sent
                ? refusal(sent.principal(), sent.command())
                : Optional.empty();
        return ofSender.or(() -> switch (command.plain()) {
            case Command.Acquire it -> refusalOfNewLocks(it.owner(), it);
            case Command.AcquireAll it -> refusalOfNewLocks(it.owner(), it);
            case Command.HandOff it -> refusalOfNewLocks(it.to(), it);
            default -> Optional.empty();
        });
    }

    private Optional<Outcome> refusal(String sender, Command command) {
        return switch (command) {
            case Command.OpenSession it -> refusalOfSession(sender, it.session());
            case Command.CloseSession it -> refusalOfSession(sender, it.session());
            // One refused session must not end the others of its client, so each is checked when it is renewed.
            case Command.RenewSessions it -> Optional.empty();
            case Command.RenewHold it -> refusalOfOwner(sender, it.owner(), List.of(it.name()), it.token());
            case Command.Release it -> refusalOfOwner(sender, it.owner(), it.names(), it.token());
            case Command.ReleaseAll it -> refusalOfOwner(sender, it.owner(), it.names(), it.token());
            case Command.Once it -> refusalOfOwner(sender, it.owner(), it.names(), Optional.empty());
            default -> throw new IllegalArgumentException("this command uses no lease: " + command.getClass());
        };
    }

    /** Refuses a command that concerns all locks of a session. */
    Optional<Outcome> refusalOfSession(String sender, SessionId id) {
        LeaseState.OfSession session = state.sessions.get(id);
        if (session == null || session.isDue(state.clockNanos())) {
            return Optional.empty();
        }
        LeaseRights rights = rightsOf(sender).orElse(LeaseRights.NONE);
        return isForeign(session, sender, rights)
                ? Optional.of(new Outcome.NotPermitted(sender, Optional.empty()))
                : session.lockOutside(rights).map(name -> new Outcome.NotPermitted(sender, Optional.of(name)));
    }

    private Optional<Outcome> refusalOfOwner(
            String sender, LeaseOwner owner, List<LockName> names, Optional<FencingToken> token) {
        LeaseRights rights = rightsOf(sender).orElse(LeaseRights.NONE);
        boolean isForeign = owner instanceof LeaseOwner.OfSession it
                ? isForeign(state.sessions.get(it.session()), sender, rights)
                : names.stream().anyMatch(name -> isForeign(leaseOf(owner, name, token), sender, rights));
        return isForeign ? Optional.of(new Outcome.NotPermitted(sender, Optional.empty())) : Optional.empty();
    }

    /** A former holder that names its token does not refer to a later hold or waiter with the same owner id. */
    private @Nullable LeaseState leaseOf(LeaseOwner owner, LockName name, Optional<FencingToken> token) {
        CommandContext context = CommandContext.of(null, state.lock(name), owner);
        if (context.hold() != null) {
            return context.hold().hasToken(token) ? context.hold().lease : null;
        }
        return context.waiter() == null || token.isPresent() ? null : context.waiter().lease;
    }

    /** A lease from a client without a principal belongs to no principal. */
    private boolean isForeign(@Nullable LeaseState lease, String sender, LeaseRights rights) {
        return rights.isBound()
                && lease != null
                && !lease.isDue(state.clockNanos())
                && !lease.principal().isEmpty()
                && !lease.principal().equals(sender);
    }

    /** The principal of a session could not renew it any more if it got a lock outside its permissions. */
    private Optional<Outcome> refusalOfNewLocks(LeaseOwner owner, Command.Once command) {
        LeaseState.OfSession session =
                owner instanceof LeaseOwner.OfSession it ? state.sessions.get(it.session()) : null;
        if (session == null || session.principal().isEmpty() || session.isDue(state.clockNanos())) {
            return Optional.empty();
        }
        return rightsOf(session.principal())
                .flatMap(rights -> command.names().stream()
                        .filter(name -> !rights.covers(name))
                        .findFirst())
                .map(name -> new Outcome.NotPermitted("", Optional.of(name)));
    }

    private Optional<LeaseRights> rightsOf(String principal) {
        for (HostedKeyspace keyspace : state.keyspaces.values()) {
            Optional<LeaseRights> rights = keyspace.rightsOf(principal);
            if (rights.isPresent()) {
                return rights;
            }
        }
        return Optional.empty();
    }
}
