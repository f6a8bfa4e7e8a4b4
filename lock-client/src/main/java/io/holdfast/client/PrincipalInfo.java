package io.holdfast.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A program or a person with permissions.
 *
 * @param name the name
 * @param permissions what it can do
 * @param tokens its access tokens
 */
public record PrincipalInfo(String name, List<PermissionInfo> permissions, List<Token> tokens) {
    /** Copies the lists. */
    public PrincipalInfo {
        permissions = List.copyOf(permissions);
        tokens = List.copyOf(tokens);
    }

    /**
     * An access token. The cluster stores only its hash.
     *
     * @param id a part of its hash, by which it can be removed
     * @param added when it was added
     * @param expires from when on it is refused; empty if it does not expire
     * @param lastUsed when any node last accepted it, at most about ten seconds too early; empty if no use is recorded
     */
    public record Token(String id, Instant added, Optional<Instant> expires, Optional<Instant> lastUsed) {}
}
