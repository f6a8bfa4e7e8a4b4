package io.holdfast.core;

import io.holdfast.core.Requests.CommandContext;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.LeaseRights;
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
                ? rightsOf(sent.principal())
                        .or(() -> Optional.of(LeaseRights.NONE))
                        .flatMap(rights -> refusal(sent.principal(), rights, sent.command()))
                : Optional.empty();
        return ofSender.or(() -> switch (command.plain()) {
            case Command.Acquire it -> refusalOfNewLocks(it.owner(), it);
            case Command.AcquireAll it -> refusalOfNewLocks(it.owner(), it);
            case Command.HandOff it -> refusalOfNewLocks(it.to(), it);
            default -> Optional.empty();
        });
    }

    private Optional<Outcome> refusal(String sender, LeaseRights rights, Command command) {
        return switch (command) {
            case Command.OpenSession it -> refusalOfSessions(sender, rights, List.of(it.session()));
            case Command.CloseSession it -> refusalOfSessions(sender, rights, List.of(it.session()));
            case Command.RenewSessions it -> refusalOfSessions(sender, rights, it.sessions());
            case Command.RenewHold it -> refusalOfOwner(sender, rights, it.owner(), List.of(it.name()));
            case Command.Once it -> refusalOfOwner(sender, rights, it.owner(), it.names());
            default -> throw new IllegalArgumentException("this command uses no lease: " + command.getClass());
        };
    }

    /** These commands concern all locks of a session. */
    private Optional<Outcome> refusalOfSessions(String sender, LeaseRights rights, List<SessionId> ids) {
        for (SessionId id : ids) {
            LeaseState.OfSession session = state.sessions.get(id);
            if (session == null || session.isDue(state.clockNanos())) {
                continue;
            }
            if (isForeign(session, sender, rights)) {
                return Optional.of(new Outcome.NotPermitted(sender, Optional.empty()));
            }
            Optional<LockName> outside = session.lockOutside(rights);
            if (outside.isPresent()) {
                return Optional.of(new Outcome.NotPermitted(sender, outside));
            }
        }
        return Optional.empty();
    }

    private Optional<Outcome> refusalOfOwner(
            String sender, LeaseRights rights, LeaseOwner owner, List<LockName> names) {
        boolean isForeign = owner instanceof LeaseOwner.OfSession it
                ? isForeign(state.sessions.get(it.session()), sender, rights)
                : names.stream().anyMatch(name -> isForeign(leaseOf(owner, name), sender, rights));
        return isForeign ? Optional.of(new Outcome.NotPermitted(sender, Optional.empty())) : Optional.empty();
    }

    private @Nullable LeaseState leaseOf(LeaseOwner owner, LockName name) {
        CommandContext context = CommandContext.of(null, state.lock(name), owner);
        if (context.hold() != null) {
            return context.hold().lease;
        }
        return context.waiter() == null ? null : context.waiter().lease;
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
                .map(name -> new Outcome.NotPermitted(session.principal(), Optional.of(name)));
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
