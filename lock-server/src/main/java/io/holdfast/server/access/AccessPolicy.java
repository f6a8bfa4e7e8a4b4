package io.holdfast.server.access;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.LeaseRights;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.Principal;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The permissions of all principals at one log index. Immutable. */
public final class AccessPolicy {
    /** A cluster without principals. */
    public static final AccessPolicy NONE = new AccessPolicy(List.of(), false, false, "", 0);

    private final Map<String, Caller> byName = new HashMap<>();
    private final Map<ByteString, Caller> byTokenHash = new HashMap<>();
    private final Map<String, LeaseRights> rights = new ConcurrentHashMap<>();
    private final boolean isRequired;
    private final boolean areIdsBound;
    private final String nodeSecret;
    private final long revision;

    AccessPolicy(
            Collection<Principal> principals,
            boolean isRequired,
            boolean areIdsBound,
            String nodeSecret,
            long revision) {
        for (Principal principal : principals) {
            Caller caller = new Caller(principal.getName(), principal.getPermissionsList(), false);
            byName.put(principal.getName(), caller);
            principal.getTokensList().forEach(token -> byTokenHash.put(token.getSha256(), caller));
        }
        this.isRequired = isRequired;
        this.areIdsBound = areIdsBound;
        this.nodeSecret = nodeSecret;
        this.revision = revision;
    }

    /** {@return the principal with a name} */
    public Optional<Caller> byName(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** {@return the principal that has the access token with a SHA-256 hash} */
    public Optional<Caller> byTokenHash(ByteString sha256) {
        return Optional.ofNullable(byTokenHash.get(sha256));
    }

    /** {@return whether there are no principals} */
    public boolean isEmpty() {
        return byName.isEmpty();
    }

    /** {@return whether requests without credentials are refused} */
    public boolean isRequired() {
        return isRequired;
    }

    /** {@return whether a principal may not use the sessions and holds of other principals} */
    public boolean areIdsBound() {
        return areIdsBound;
    }

    /** {@return the sessions and holds that a principal may use}. Computed on first use, to keep changes quick. */
    Optional<LeaseRights> rightsOf(String principal) {
        return byName(principal)
                .map(caller -> rights.computeIfAbsent(
                        principal,
                        name -> new LeaseRights(caller.prefixes(AccessRule.Permission.ACQUIRE), areIdsBound)));
    }

    /** {@return the number of changes that have led to these permissions} */
    public long revision() {
        return revision;
    }

    /** {@return a secret that only the nodes know; empty if there was never a principal} */
    public String nodeSecret() {
        return nodeSecret;
    }
}
