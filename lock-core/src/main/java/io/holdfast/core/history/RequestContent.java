package io.holdfast.core.history;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.LockName;
import java.util.List;
import java.util.Optional;

/** Hashes what a request asks for, so that the store notices an id that returns with other content (invariant I6). */
public final class RequestContent {
    private RequestContent() {}

    /**
     * {@return a number from 1 to {@link FinishedRequest#MAX_CONTENT}, or 0}. It is 0 for an acquire, because its
     * give-up has the same id. The remembered answer of an acquire never grants anything.
     *
     * <p>The owner is left out, because the retry of a release by token has none.
     */
    public static int hash(Command command) {
        Digest digest = switch (command) {
            case Command.Release it -> of(1, List.of(it.name()), it.token()).add(it.permits());
            case Command.ReleaseAll it -> of(2, it.names(), it.token());
            case Command.Proclaim it -> of(3, List.of(it.name()), it.token()).add(it.value());
            case Command.HandOff it ->
                of(4, List.of(it.name()), it.token()).add(it.to()).add(it.ttlNanos());
            case Command.Revoke it ->
                of(it.endsSession() ? 6 : 5, List.of(it.name()), Optional.of(it.token()))
                        .add(it.graceNanos());
            case Command.SetLimit it -> new Digest().add(it.limit().name()).add(it.most());
            default -> null;
        };
        return digest == null ? 0 : 1 + Math.floorMod(digest.value(), FinishedRequest.MAX_CONTENT);
    }

    private static Digest of(int kind, List<LockName> names, Optional<FencingToken> token) {
        Digest digest =
                new Digest().add(kind).add(token.map(FencingToken::value).orElse(0L));
        names.forEach(name -> digest.add(name.value()));
        return digest;
    }
}
