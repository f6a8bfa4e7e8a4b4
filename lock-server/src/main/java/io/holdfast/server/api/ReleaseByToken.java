package io.holdfast.server.api;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldOrigin;
import io.holdfast.server.access.Caller;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter.Operation;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Owner;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Executes a release that names a token but no owner. Every reader of a lock can see its token, so only the principal
 * that holds the lock may do this, or an administrator.
 */
final class ReleaseByToken {
    private ReleaseByToken() {}

    /**
     * Creates the operation, for the caller of the present request.
     *
     * @param toCommand checks the request and creates the release for an owner
     */
    static <A> Operation<A> operation(
            ReplicatedStore store,
            RequestProperties properties,
            List<String> names,
            long token,
            Function<Owner, Command> toCommand,
            Function<Answer<Outcome>, A> toResponse) {
        // If no hold has the token, an owner that holds nothing sends the release. The store then answers a retry as
        // it answered the first attempt.
        Command ofNobody = toCommand.apply(
                Owner.newBuilder().setId(UUID.randomUUID().toString()).build());
        Caller caller = properties.caller();
        Classification classification = properties.classification();
        // A token never changes its owner, so the release ends the hold that was read, or none.
        return Operation.write(() -> store.read(
                        table -> names.stream()
                                .flatMap(name -> table.origin(new LockName(name), new FencingToken(token)).stream())
                                .findFirst(),
                        classification)
                .thenCompose(found -> store.submit(
                        found.value()
                                .map(origin -> toCommand.apply(permittedOwner(origin, caller, token)))
                                .orElse(ofNobody),
                        classification))
                .thenApply(toResponse));
    }

    private static Owner permittedOwner(HoldOrigin origin, Caller caller, long token) {
        boolean isHolder = !origin.principal().isEmpty() && origin.principal().equals(caller.principal());
        if (!isHolder && !caller.isAdministrator()) {
            throw ApiException.because(
                    ErrorReason.ACCESS_DENIED,
                    "principal '" + caller.name() + "' cannot release the hold with token " + token
                            + ", because it does not belong to this principal; name its owner, or revoke it",
                    Map.of("principal", caller.name()));
        }
        return ViewMapper.owner(origin.owner());
    }
}
