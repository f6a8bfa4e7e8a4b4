package io.holdfast.server.access;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.LeaseRights;
import io.holdfast.server.login.Bindings;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalToken;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The permissions of all principals at one log index. Immutable. */
public final class AccessPolicy {
    /** A cluster without principals. */
    public static final AccessPolicy NONE =
            new AccessPolicy(List.of(), new Settings(0, "", false, false), ClusterRecords.NONE);

    /** The warning begins this long before a token expires, but not before the last third of its life. */
    private static final long NOTICE_MILLIS = Duration.ofDays(30).toMillis();

    private final Map<String, Caller> byName;
    private final Map<ByteString, Credential> byTokenHash;

    /** The tokens that expire, by their end in ms since 1970. */
    private final NavigableMap<Long, List<PrincipalToken>> byEnd;

    private final Map<String, LeaseRights> rights = new ConcurrentHashMap<>();
    /**
     * The names of the suspended principals, by the hashes of their tokens. Suspended principals and their tokens are
     * left out of the other maps, so they cannot authenticate.
     */
    private final Map<ByteString, String> suspendedTokens;

    private final Bindings logins;

    private final Set<String> suspended;
    private final Settings settings;
    private final ClusterRecords cluster;

    /** Tokens that end at this time or earlier are refused. Always 0 in the replicated state, which has no clock. */
    private final long expiredUpTo;

    /** The last result of {@link #at}. */
    private volatile @Nullable AccessPolicy afterExpiry;

    private record Credential(Caller caller, long endMillis) {}

    record Settings(long revision, String nodeSecret, boolean isRequired, boolean areIdsBound) {}

    AccessPolicy(Collection<Principal> principals, Settings settings, ClusterRecords cluster) {
        suspendedTokens = new HashMap<>();
        suspended = new TreeSet<>();
        byName = new HashMap<>();
        byTokenHash = new HashMap<>();
        byEnd = new TreeMap<>();
        for (Principal principal : principals) {
            if (principal.getIsSuspended()) {
                suspended.add(principal.getName());
                principal.getTokensList().forEach(it -> suspendedTokens.put(it.getSha256(), principal.getName()));
                continue;
            }
            Caller caller = new Caller(principal.getName(), principal.getPermissionsList(), false);
            byName.put(principal.getName(), caller);
            for (PrincipalToken token : principal.getTokensList()) {
                long end = token.getExpiresWallTimeMs();
                byTokenHash.put(token.getSha256(), new Credential(caller, end == 0 ? Long.MAX_VALUE : end));
                if (end != 0) {
                    byEnd.computeIfAbsent(end, it -> new ArrayList<>()).add(token);
                }
            }
        }
        this.logins = PrincipalLogins.of(principals);
        this.settings = settings;
        this.cluster = cluster;
        this.expiredUpTo = 0;
    }

    private AccessPolicy(AccessPolicy stored, long expiredUpTo) {
        this.byName = stored.byName;
        this.byTokenHash = stored.byTokenHash;
        this.byEnd = stored.byEnd;
        this.suspendedTokens = stored.suspendedTokens;
        this.suspended = stored.suspended;
        this.logins = stored.logins;
        this.settings = stored.settings;
        this.cluster = stored.cluster;
        this.expiredUpTo = expiredUpTo;
    }

    /**
     * {@return these permissions without the tokens that have expired} Each expiry gives a new object, so calls that
     * are under way notice it like a change of the permissions.
     *
     * @param wallClock the time in ms since 1970; is read only if a token has an end date
     */
    AccessPolicy at(LongSupplier wallClock) {
        Long lastEnd = byEnd.isEmpty() ? null : byEnd.floorKey(wallClock.getAsLong());
        if (lastEnd == null) {
            return this;
        }
        AccessPolicy known = afterExpiry;
        if (known == null || known.expiredUpTo != lastEnd) {
            known = new AccessPolicy(this, lastEnd);
            afterExpiry = known;
        }
        return known;
    }

    /** {@return the ends of the tokens that are still valid but should be replaced now, the earliest first} */
    List<Instant> nearEnds(long nowMillis) {
        return byEnd.subMap(nowMillis, false, nowMillis + NOTICE_MILLIS, true).values().stream()
                .flatMap(List::stream)
                .filter(it -> 3 * (it.getExpiresWallTimeMs() - nowMillis)
                        <= it.getExpiresWallTimeMs() - it.getAddedWallTimeMs())
                .map(it -> Instant.ofEpochMilli(it.getExpiresWallTimeMs()))
                .toList();
    }

    /** {@return the end of the token with a SHA-256 hash, if it has expired} */
    Optional<Instant> expiredOn(ByteString sha256) {
        return Optional.ofNullable(byTokenHash.get(sha256))
                .filter(it -> it.endMillis <= expiredUpTo)
                .map(it -> Instant.ofEpochMilli(it.endMillis));
    }

    /** {@return the principal with a name} */
    public Optional<Caller> byName(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** {@return the principal that has the access token with a SHA-256 hash} */
    public Optional<Caller> byTokenHash(ByteString sha256) {
        Credential found = byTokenHash.get(sha256);
        return found != null && found.endMillis > expiredUpTo ? Optional.of(found.caller) : Optional.empty();
    }

    /** {@return the name of the principal that has a token, also if that has expired or is suspended} */
    Optional<String> ownerOf(ByteString sha256) {
        return Optional.ofNullable(byTokenHash.get(sha256))
                .map(it -> it.caller.name())
                .or(() -> Optional.ofNullable(suspendedTokens.get(sha256)));
    }

    /** {@return the names of the principals that a restore has suspended} */
    public Set<String> suspended() {
        return Collections.unmodifiableSet(suspended);
    }

    /** {@return the bindings that map tokens of OpenID providers to principals} */
    Bindings logins() {
        return logins;
    }

    /** {@return whether there are no principals} */
    public boolean isEmpty() {
        return byName.isEmpty() && suspended.isEmpty();
    }

    /** {@return whether requests without credentials are refused} */
    public boolean isRequired() {
        return settings.isRequired();
    }

    /** {@return whether a principal may not use the sessions and holds of other principals} */
    public boolean areIdsBound() {
        return settings.areIdsBound();
    }

    /** {@return the sessions and holds that a principal may use}. Computed on first use, to keep changes quick. */
    Optional<LeaseRights> rightsOf(String principal) {
        return byName(principal)
                .map(caller -> rights.computeIfAbsent(
                        principal,
                        name -> new LeaseRights(caller.prefixes(AccessRule.Permission.ACQUIRE), areIdsBound())));
    }

    /** {@return the number of changes that have led to these permissions} */
    public long revision() {
        return settings.revision();
    }

    /** {@return a secret that the nodes and the backups contain; empty if access has never changed} */
    public String nodeSecret() {
        return settings.nodeSecret();
    }

    /** {@return the rest of the replicated state that concerns access} */
    public ClusterRecords cluster() {
        return cluster;
    }
}
