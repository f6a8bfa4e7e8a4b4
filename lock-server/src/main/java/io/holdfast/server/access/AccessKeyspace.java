package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.LeaseRights;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalToken;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The principals as part of the replicated state. A pure function of its commands, like the lock table. */
public final class AccessKeyspace implements HostedKeyspace {
    /** Creates the keyspace in a lock table. */
    public static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return "access";
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.KEYSPACES;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            AccessKeyspace keyspace = new AccessKeyspace(locks);
            return Loader.of(keyspace::load, () -> {
                keyspace.policy = keyspace.newPolicy();
                return keyspace;
            });
        }
    };

    static final int MAX_PRINCIPALS = 10_000;
    static final int MAX_TOKENS = 16;

    /** Principals can use this much memory even if the store is full, so that operators can still replace a token. */
    static final long RESERVED_BYTES = 4 << 20;

    /** The heap for the objects of a principal, and for those of each permission or token. */
    private static final int PRINCIPAL_BYTES = 320;

    private static final int PART_BYTES = 160;

    /** The units of work for each principal, token and permission in the policy. */
    private static final int WORK_PER_ELEMENT = 10;

    /** How the ids of snapshot records begin. */
    private static final String PRINCIPAL = "principal:";

    /**
     * The record with the number of changes, the node secret, whether requests need a principal, and whether ids are
     * bound.
     */
    private static final String SETTINGS = "settings";

    /** The last word of the settings if ids are bound. Older versions have no such word. */
    private static final String BOUND = "bound";

    private static final String UNKNOWN_CHANGE = "INVALID_FIELD this version does not know the change";

    private final KeyspaceLocks locks;
    private final NavigableMap<String, Principal> principals = new TreeMap<>();
    private final TreeSet<String> dirty = new TreeSet<>();
    private long revision;
    private String nodeSecret = "";
    private boolean isRequired;
    private boolean areIdsBound;
    private AccessPolicy policy = AccessPolicy.NONE;
    private long bytes;

    private AccessKeyspace(KeyspaceLocks locks) {
        this.locks = locks;
    }

    private void load(String id, String content) {
        if (id.equals(SETTINGS)) {
            List<String> parts = List.of(content.split(" ", -1));
            revision = Long.parseLong(parts.get(0));
            nodeSecret = parts.get(1);
            isRequired = Boolean.parseBoolean(parts.get(2));
            areIdsBound = parts.contains(BOUND);
        } else if (id.startsWith(PRINCIPAL)) {
            try {
                put(id.substring(PRINCIPAL.length()), Principal.parseFrom(content.getBytes(ISO_8859_1)));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("the record '" + id + "' is damaged", e);
            }
        } else {
            throw new IllegalArgumentException("unknown record '" + id + "'");
        }
    }

    /** {@return the principals in a lock table} */
    public static AccessKeyspace of(LockTable table) {
        return (AccessKeyspace) table.keyspace(TYPE);
    }

    /**
     * Encodes a command for {@link #execute}.
     *
     * @param change a valid change
     * @param wallTimeMillis the time of day, in ms since 1970
     * @param secret a random secret in hexadecimal digits, by which nodes recognize each other; the first one stays
     */
    public static Bytes encode(ChangeAccessRequest change, long wallTimeMillis, String secret) {
        return new Bytes(wallTimeMillis + " " + secret + " " + text(change.toByteString()));
    }

    /** {@return whether a command changes the permissions} */
    public static boolean isChange(Command command) {
        return command instanceof Command.OnKeyspace it && it.keyspace().equals(TYPE.id());
    }

    /** {@return the reason and the message of a refusal; empty if the change was made} */
    public static Optional<Map.Entry<ErrorReason, String>> refusal(Outcome.KeyspaceReply reply) {
        String text = reply.reply().latin1();
        int space = text.indexOf(' ');
        return text.isEmpty()
                ? Optional.empty()
                : Optional.of(Map.entry(ErrorReason.valueOf(text.substring(0, space)), text.substring(space + 1)));
    }

    private static String text(ByteString bytes) {
        return bytes.toString(ISO_8859_1);
    }

    /** {@return the present permissions} */
    public AccessPolicy policy() {
        return policy;
    }

    /** {@return all principals, sorted by name} */
    public List<Principal> principals() {
        return List.copyOf(principals.values());
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        // A change builds the whole policy again. The limits on principals bound that work, and the charge never
        // exceeds the budget, because an administrator must always be able to withdraw a token.
        long elements = 0;
        for (Principal principal : principals.values()) {
            elements += 1L + principal.getTokensCount() + principal.getPermissionsCount();
        }
        budget.chargeWork(Math.min(WORK_PER_ELEMENT * elements, Budget.MAX_WORK));
        String[] parts = command.latin1().split(" ", 3);
        ChangeAccessRequest change;
        try {
            change = ChangeAccessRequest.parseFrom(parts[2].getBytes(ISO_8859_1));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the log contains an unreadable change of permissions", e);
        }
        String refusal = switch (change.getChangeCase()) {
            case SET_PERMISSIONS -> setPermissions(change.getSetPermissions());
            case DELETE_PRINCIPAL -> delete(change.getDeletePrincipal());
            case ADD_TOKEN ->
                addToken(change.getAddToken().getName(), change.getAddToken().getSha256(), Long.parseLong(parts[0]), 0);
            case ADD_EXPIRING_TOKEN -> addExpiringToken(change.getAddExpiringToken(), Long.parseLong(parts[0]));
            case REMOVE_TOKEN -> removeToken(change.getRemoveToken());
            case IS_REQUIRED -> require(change.getIsRequired());
            case ARE_IDS_BOUND -> bindIds(change.getAreIdsBound());
            case CHANGE_NOT_SET -> UNKNOWN_CHANGE;
        };
        if (refusal.isEmpty()) {
            // Before the first principal, no two of them can share an id.
            if (revision == 0 && !change.hasAreIdsBound()) {
                var unused = bindIds(true);
            }
            nodeSecret = nodeSecret.isEmpty() ? parts[1] : nodeSecret;
            revision++;
            dirty.add(SETTINGS);
            policy = newPolicy();
        }
        return new Outcome.KeyspaceReply(Bytes.replacingInvalid(refusal));
    }

    private String setPermissions(ChangeAccessRequest.SetPermissions request) {
        Principal before = principals.get(request.getName());
        if (before == null && principals.size() >= MAX_PRINCIPALS) {
            return "LIMIT_REACHED limit reached: there can be at most " + MAX_PRINCIPALS + " principals";
        }
        Principal.Builder changed =
                before == null ? Principal.newBuilder().setName(request.getName()) : before.toBuilder();
        return replace(changed.clearPermissions()
                .addAllPermissions(request.getPermissionsList())
                .build());
    }

    private String delete(String name) {
        Principal before = principals.get(name);
        put(name, null);
        if (before != null && isUseless()) {
            put(name, before);
            return lastAdministrator();
        }
        dirty.add(PRINCIPAL + name);
        return "";
    }

    private String addExpiringToken(ChangeAccessRequest.ExpiringToken request, long addedMillis) {
        return locks.featureLevel() < ReplayLevels.EXPIRING_ACCESS_TOKENS
                ? UNKNOWN_CHANGE
                : addToken(request.getName(), request.getSha256(), addedMillis, request.getExpiresWallTimeMs());
    }

    private String addToken(String name, ByteString sha256, long addedMillis, long expiresMillis) {
        Principal principal = principals.get(name);
        if (principal == null) {
            return "NO_SUCH_PRINCIPAL there is no principal '" + name + "'";
        }
        for (PrincipalToken known : principal.getTokensList()) {
            if (known.getSha256().equals(sha256)) {
                return known.getExpiresWallTimeMs() == expiresMillis
                        ? ""
                        : "INVALID_FIELD the access token exists with another end date; add a new token";
            }
        }
        if (principal.getTokensCount() >= MAX_TOKENS) {
            return "LIMIT_REACHED limit reached: a principal can have at most " + MAX_TOKENS + " access tokens";
        }
        if (policy.byTokenHash(sha256).isPresent()) {
            return "INVALID_FIELD the access token belongs to another principal";
        }
        return replace(principal.toBuilder()
                .addTokens(PrincipalToken.newBuilder()
                        .setSha256(sha256)
                        .setAddedWallTimeMs(addedMillis)
                        .setExpiresWallTimeMs(expiresMillis))
                .build());
    }

    private String removeToken(ChangeAccessRequest.TokenChange request) {
        Principal principal = principals.get(request.getName());
        if (principal == null) {
            return "NO_SUCH_PRINCIPAL there is no principal '" + request.getName() + "'";
        }
        return replace(principal.toBuilder()
                .clearTokens()
                .addAllTokens(principal.getTokensList().stream()
                        .filter(it -> !it.getSha256().equals(request.getSha256()))
                        .toList())
                .build());
    }

    private String require(boolean isRequiredNow) {
        boolean before = isRequired;
        isRequired = isRequiredNow;
        if (isUseless()) {
            isRequired = before;
            return "NO_ADMINISTRATOR first create a principal that has the permission admin for all locks, and an access"
                    + " token" + withoutEndDate();
        }
        return "";
    }

    private String bindIds(boolean areBound) {
        if (locks.featureLevel() < ReplayLevels.LEASE_OWNERSHIP) {
            return UNKNOWN_CHANGE;
        }
        areIdsBound = areBound;
        return "";
    }

    @Override
    public Optional<LeaseRights> rightsOf(String principal) {
        return policy.rightsOf(principal);
    }

    /** Stores a principal, unless there is no memory for it, or nobody could change permissions afterwards. */
    private String replace(Principal changed) {
        Principal before = principals.get(changed.getName());
        long growth = bytesOf(changed) - bytesOf(before);
        if (growth > locks.freeBytes() && bytes + growth > RESERVED_BYTES) {
            return "LIMIT_REACHED limit reached: the store has no memory for more permissions (limit store-mib)";
        }
        put(changed.getName(), changed);
        if (isUseless()) {
            put(changed.getName(), before);
            return lastAdministrator();
        }
        dirty.add(PRINCIPAL + changed.getName());
        return "";
    }

    /** Stores a principal, or removes it if it is null. */
    private void put(String name, @Nullable Principal principal) {
        Principal before = principal == null ? principals.remove(name) : principals.put(name, principal);
        bytes += bytesOf(principal) - bytesOf(before);
    }

    private static long bytesOf(@Nullable Principal principal) {
        return principal == null
                ? 0
                : PRINCIPAL_BYTES
                        + (long) PART_BYTES * (principal.getPermissionsCount() + principal.getTokensCount())
                        + 2L * principal.getSerializedSize();
    }

    @Override
    public long bytes() {
        return bytes;
    }

    private String lastAdministrator() {
        return "NO_ADMINISTRATOR this is the last access token with the permission admin for all locks"
                + withoutEndDate();
    }

    /** Below feature level 9, replies must be those of older nodes. */
    private String withoutEndDate() {
        return locks.featureLevel() < ReplayLevels.EXPIRING_ACCESS_TOKENS ? "" : " that does not expire";
    }

    /** {@return whether requests need a principal, but no principal could change that, now or after an expiry} */
    private boolean isUseless() {
        return isRequired
                && principals.values().stream()
                        .noneMatch(it -> it.getTokensList().stream()
                                        .anyMatch(token -> token.getExpiresWallTimeMs() == 0)
                                && it.getPermissionsList().stream().anyMatch(AccessKeyspace::isForAdministrators));
    }

    private static boolean isForAdministrators(AccessRule rule) {
        return rule.getPermission() == AccessRule.Permission.ADMIN
                && rule.getPrefix().isEmpty();
    }

    private AccessPolicy newPolicy() {
        return new AccessPolicy(principals.values(), isRequired, areIdsBound, nodeSecret, revision);
    }

    /** Does nothing, because principals are no locks. */
    @Override
    public void holdEnded(LockName name) {}

    @Override
    public int changeCount() {
        return dirty.size();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        dirty.forEach(id -> changes.put(id, record(id)));
        dirty.clear();
        return changes;
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return () -> Stream.concat(
                        principals.keySet().stream().map(name -> PRINCIPAL + name),
                        Stream.of(SETTINGS).filter(id -> revision > 0))
                .map(id -> Map.entry(id, record(id).orElseThrow()))
                .iterator();
    }

    private Optional<String> record(String id) {
        return id.equals(SETTINGS)
                ? Optional.of(revision + " " + nodeSecret + " " + isRequired + (areIdsBound ? " " + BOUND : ""))
                : Optional.ofNullable(principals.get(id.substring(PRINCIPAL.length())))
                        .map(it -> text(it.toByteString()));
    }

    @Override
    public long digest() {
        if (revision == 0) {
            return 0;
        }
        Digest digest = new Digest();
        records().forEach(it -> digest.add(it.getKey()).add(it.getValue()));
        return digest.value();
    }
}
