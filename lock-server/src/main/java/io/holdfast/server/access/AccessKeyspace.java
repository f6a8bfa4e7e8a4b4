package io.holdfast.server.access;

import static io.holdfast.server.access.StoredTimes.BACKUPS_BEGUN;
import static io.holdfast.server.access.StoredTimes.BACKUP_FETCHED;
import static io.holdfast.server.access.StoredTimes.EXPOSED;
import static io.holdfast.server.access.StoredTimes.FILE_TOKEN;
import static io.holdfast.server.access.StoredTimes.IMPORTED;
import static io.holdfast.server.access.StoredTimes.REMOVED_HOST;
import static io.holdfast.server.access.StoredTimes.USED;
import static io.holdfast.server.access.StoredTimes.WITHDRAWN;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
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
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.AccessState;
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.internal.v1.RestoreProgress;
import io.holdfast.internal.v1.RestoreReport;
import io.holdfast.internal.v1.TimedName;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.FileToken;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalToken;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The principals and the members as part of the replicated state. A pure function of its commands, like the lock table.
 */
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

    /**
     * The id of the record with the {@link RestoreProgress}. Only a cluster that version 0.8.0 has restored has this
     * record.
     */
    private static final String RESTORE = "restore";

    /** The first word of a command with an {@link AccessReport}. Other commands begin with a number. */
    private static final String REPORT = "report ";

    /** The first word of a report with a {@link ClusterNote}. */
    private static final String NOTE = "note ";

    private static final AccessRule EVERYTHING =
            AccessRule.newBuilder().setPermission(AccessRule.Permission.ADMIN).build();

    private static final String UNKNOWN_CHANGE = "INVALID_FIELD this version does not know the change";

    private final KeyspaceLocks locks;
    private final NavigableMap<String, Principal> principals = new TreeMap<>();
    private final TreeSet<String> dirty = new TreeSet<>();
    private final StoredTimes times = new StoredTimes(dirty::add);
    private final StoredMembers members = new StoredMembers(times, dirty::add);
    private RestoreProgress restore = RestoreProgress.getDefaultInstance();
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
            put(id.substring(PRINCIPAL.length()), parse(Principal.parser(), content));
        } else if (id.equals(RESTORE)) {
            restore = parse(RestoreProgress.parser(), content);
        } else if (id.startsWith(StoredMembers.RECORD)) {
            members.load(parse(MemberRecord.parser(), content));
        } else if (StoredTimes.isId(id)) {
            times.load(id, Long.parseLong(content));
        } else {
            throw new IllegalArgumentException("unknown record '" + id + "'");
        }
    }

    private static <M> M parse(Parser<M> parser, String content) {
        try {
            return parser.parseFrom(content.getBytes(ISO_8859_1));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("a stored message about access is damaged", e);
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

    /**
     * {@return the command that applies a report} The caller must have checked that the encoded principals in the
     * report can be parsed. The time and the secret are as in {@link #encode}.
     */
    public static Command report(AccessReport report, long wallTimeMillis, String secret) {
        return new Command.OnKeyspace(
                TYPE.id(),
                new Bytes((report.hasNote() ? NOTE : REPORT) + wallTimeMillis + " " + secret + " "
                        + text(report.toByteString())));
    }

    /** {@return the command that ends the suspension of all principals} The parameters are as in {@link #encode}. */
    public static Command resume(long wallTimeMillis, String secret) {
        ChangeAccessRequest change =
                ChangeAccessRequest.newBuilder().setResume(true).build();
        return new Command.OnKeyspace(TYPE.id(), encode(change, wallTimeMillis, secret));
    }

    /**
     * {@return the entry that marks a member as being removed} The leader reports this entry as withdrawn before Raft
     * removes the member.
     */
    public static String markOfMember(String nodeId) {
        return StoredTimes.MEMBER + nodeId;
    }

    /** {@return whether a command changes the {@link #policy}} */
    public static boolean isChange(Command command) {
        return command instanceof Command.OnKeyspace it && it.keyspace().equals(TYPE.id());
    }

    /** {@return whether a command can change what clients may do} */
    public static boolean concernsClients(Command command) {
        return command instanceof Command.OnKeyspace it
                && isChange(it)
                && !it.command().latin1().startsWith(NOTE);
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

    /** {@return all principals with the last use of their tokens, sorted by name} */
    public List<Principal> principals() {
        return principals.values().stream()
                .map(principal -> principal.toBuilder()
                        .clearTokens()
                        .addAllTokens(principal.getTokensList().stream()
                                .map(it -> it.toBuilder()
                                        .setLastUsedWallTimeMs(
                                                times.get(USED + hashOf(it)).orElse(0L))
                                        .build())
                                .toList())
                        .build())
                .toList();
    }

    /** {@return the valid tokens from the files of the nodes, sorted by hash} */
    public List<FileToken> fileTokens() {
        return times.of(FILE_TOKEN).entrySet().stream()
                .map(it -> FileToken.newBuilder()
                        .setToken(PrincipalToken.newBuilder()
                                .setSha256(ByteString.fromHex(it.getKey()))
                                .setAddedWallTimeMs(it.getValue())
                                .setLastUsedWallTimeMs(
                                        times.get(USED + it.getKey()).orElse(0L)))
                        .setIsExposed(times.has(EXPOSED + it.getKey()))
                        .build())
                .toList();
    }

    /** {@return the hash of a token in hexadecimal digits} */
    public static String hashOf(PrincipalToken token) {
        return HexFormat.of().formatHex(token.getSha256().toByteArray());
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        String text = command.latin1();
        if (text.startsWith(REPORT)) {
            return new Outcome.KeyspaceReply(Bytes.replacingInvalid(
                    takeReport(text.substring(REPORT.length()).split(" ", 3), budget)));
        }
        chargeNewPolicy(budget);
        if (text.startsWith(NOTE)) {
            String[] parts = text.split(" ", 4);
            takeNote(parse(AccessReport.parser(), parts[3]).getNote(), Long.parseLong(parts[1]));
            return new Outcome.KeyspaceReply(new Bytes(""));
        }
        String[] parts = text.split(" ", 3);
        ChangeAccessRequest change = parse(ChangeAccessRequest.parser(), parts[2]);
        String refusal = switch (change.getChangeCase()) {
            case SET_PERMISSIONS -> setPermissions(change.getSetPermissions());
            case DELETE_PRINCIPAL -> delete(change.getDeletePrincipal());
            case ADD_TOKEN ->
                addToken(change.getAddToken().getName(), change.getAddToken().getSha256(), Long.parseLong(parts[0]), 0);
            case ADD_EXPIRING_TOKEN -> addExpiringToken(change.getAddExpiringToken(), Long.parseLong(parts[0]));
            case REMOVE_TOKEN -> removeToken(change.getRemoveToken());
            case ADD_LOGIN -> changeLogin(change.getAddLogin(), true);
            case REMOVE_LOGIN -> changeLogin(change.getRemoveLogin(), false);
            case IS_REQUIRED -> require(change.getIsRequired());
            case ARE_IDS_BOUND -> bindIds(change.getAreIdsBound());
            case RESUME -> hasAccessOnlyInState() ? suspendAll(false) : UNKNOWN_CHANGE;
            case RECOVER_ADMINISTRATOR ->
                hasAccessOnlyInState()
                        ? recover(
                                change.getRecoverAdministrator().getName(),
                                change.getRecoverAdministrator().getSha256(),
                                Long.parseLong(parts[0]))
                        : UNKNOWN_CHANGE;
            case CHANGE_NOT_SET -> UNKNOWN_CHANGE;
        };
        if (refusal.isEmpty()) {
            // Before the first principal, no two of them can share an id.
            if (revision == 0 && !change.hasAreIdsBound()) {
                var unused = bindIds(true);
            }
            if (restore.getIndex() != 0) {
                restore = restore.toBuilder().setIsChanged(true).build();
                dirty.add(RESTORE);
            }
            changed(parts[1]);
        }
        return new Outcome.KeyspaceReply(Bytes.replacingInvalid(refusal));
    }

    /**
     * A change builds the whole policy again. The limits on principals bound that work, and the charge never exceeds
     * the budget, because an administrator must always be able to withdraw a token.
     */
    private void chargeNewPolicy(Budget budget) {
        long elements = (long) times.ids().size() + members.all().size();
        for (Principal principal : principals.values()) {
            elements += 1L + principal.getTokensCount() + principal.getPermissionsCount() + principal.getLoginsCount();
        }
        budget.chargeWork(Math.min(WORK_PER_ELEMENT * elements, Budget.MAX_WORK));
    }

    private void changed(String secret) {
        nodeSecret = nodeSecret.isEmpty() ? secret : nodeSecret;
        revision++;
        dirty.add(SETTINGS);
        policy = newPolicy();
        for (String prefix : List.of(FILE_TOKEN, EXPOSED, USED)) {
            times.of(prefix).keySet().stream()
                    .filter(hash -> !isValidToken(hash))
                    .forEach(hash -> times.remove(prefix + hash));
        }
        policy = newPolicy();
    }

    private boolean isValidToken(String hash) {
        return policy.ownerOf(ByteString.fromHex(hash)).isPresent()
                || (times.has(FILE_TOKEN + hash) && !times.has(WITHDRAWN + hash) && !times.has(IMPORTED));
    }

    private boolean hasAccessOnlyInState() {
        return locks.featureLevel() >= FeatureLevel.ACCESS_ONLY_IN_STATE;
    }

    // ---- reports of nodes

    private String takeReport(String[] parts, Budget budget) {
        AccessReport report = parse(AccessReport.parser(), parts[2]);
        long now = Long.parseLong(parts[0]);
        // All nodes of a restored cluster have at least the version that restored it, whatever the backup's level is.
        if (locks.featureLevel() < ReplayLevels.ACCESS_REPORTS && !report.hasRestore()) {
            return UNKNOWN_CHANGE;
        }
        if (report.hasRestore()
                && report.getRestore().hasNewer()
                && report.getRestore().getBaseRevision() != revision) {
            return "NO_LEADER the permissions have just changed; try again";
        }
        if (report.getImportedPrincipalsCount() > 0 && times.has(IMPORTED)) {
            return "";
        }
        boolean changesAccess = !report.toBuilder()
                .clearUses()
                .clearFileTokens()
                .clearExposedTokens()
                .build()
                .equals(AccessReport.getDefaultInstance());
        if (changesAccess) {
            chargeNewPolicy(budget);
        } else {
            long elements = (long) report.getUsesCount() + report.getFileTokensCount() + report.getExposedTokensCount();
            budget.chargeWork(Math.min(WORK_PER_ELEMENT * elements, Budget.MAX_WORK));
        }
        report.getFileTokensList().forEach(it -> addUnlessWithdrawn(FILE_TOKEN, it, now));
        report.getExposedTokensList().forEach(it -> addUnlessWithdrawn(EXPOSED, it, now));
        for (TimedName use : report.getUsesList()) {
            if (isValidToken(use.getName())) {
                times.raise(USED + use.getName(), use.getWallTimeMs());
            }
        }
        report.getWithdrawnList().forEach(it -> times.raise(WITHDRAWN + it, now));
        report.getRemovedHostsList().forEach(it -> times.raise(REMOVED_HOST + it, now));
        report.getReturnedHostsList().stream()
                .filter(it -> times.get(REMOVED_HOST + it.getName()).equals(Optional.of(it.getWallTimeMs())))
                .forEach(it -> times.remove(REMOVED_HOST + it.getName()));
        if (report.hasRecovery()) {
            String refusal = recover(
                    report.getRecovery().getName(),
                    ByteString.fromHex(report.getRecovery().getToken()),
                    now);
            if (!refusal.isEmpty()) {
                return refusal;
            }
        }
        if (report.getImportedPrincipalsCount() > 0) {
            importTokens(report.getImportedPrincipalsList(), now);
        }
        if (report.getSuspends()) {
            var _ = suspendAll(true);
        }
        if (changesAccess) {
            if (revision == 0) {
                var unused = bindIds(true);
            }
            if (report.hasRestore()) {
                takeRestore(report.getRestore(), now);
            }
            changed(parts[1]);
        }
        return "";
    }

    private void addUnlessWithdrawn(String prefix, String hash, long millis) {
        if (!times.has(WITHDRAWN + hash) && !times.has(prefix + hash)) {
            times.raise(prefix + hash, millis);
        }
    }

    private void takeNote(ClusterNote note, long now) {
        members.apply(note, now);
        if (note.getHasBackups() && !times.has(BACKUPS_BEGUN)) {
            times.raise(BACKUPS_BEGUN, now);
        }
        if (note.getIsBackupFetched()) {
            times.raise(BACKUP_FETCHED, now);
        }
        policy = newPolicy();
    }

    /**
     * Imports the principals of the file {@code access.tokens}, each of which has exactly one token, and then requires
     * credentials from all clients.
     *
     * <p>A principal is skipped if its token was withdrawn or already belongs to a principal. If its name is already in
     * use, it is imported as {@code imported-} followed by the start of the token's hash.
     */
    private void importTokens(List<ByteString> encoded, long now) {
        for (ByteString it : encoded) {
            Principal.Builder principal = parse(Principal.parser(), text(it)).toBuilder();
            PrincipalToken token =
                    principal.getTokensBuilder(0).setAddedWallTimeMs(now).build();
            if (times.has(WITHDRAWN + hashOf(token))
                    || policy.ownerOf(token.getSha256()).isPresent()) {
                continue;
            }
            if (principals.containsKey(principal.getName())) {
                principal.setName("imported-" + hashOf(token).substring(0, 12));
            }
            store(principal.getName(), principal.build());
            if (principal.getPermissionsList().contains(EVERYTHING)) {
                addUnlessWithdrawn(FILE_TOKEN, hashOf(token), now);
            }
        }
        times.raise(IMPORTED, now);
        var _ = require(true);
    }

    private String suspendAll(boolean isSuspended) {
        for (Principal principal : List.copyOf(principals.values())) {
            if (principal.getIsSuspended() != isSuspended) {
                store(
                        principal.getName(),
                        principal.toBuilder().setIsSuspended(isSuspended).build());
            }
        }
        return "";
    }

    /**
     * Creates or replaces a principal, with all permissions and one token. The usual limits on principals do not apply,
     * because an operator who is locked out must always be able to regain access.
     */
    private String recover(String name, ByteString sha256, long now) {
        if (!policy.ownerOf(sha256).orElse(name).equals(name)) {
            return "INVALID_FIELD the access token belongs to another principal";
        }
        store(
                name,
                Principal.newBuilder()
                        .setName(name)
                        .addPermissions(EVERYTHING)
                        .addTokens(PrincipalToken.newBuilder().setSha256(sha256).setAddedWallTimeMs(now))
                        .build());
        return "";
    }

    /**
     * Applies a restore report, which occurs only in log entries that version 0.8.0 has written. If the reporting host
     * had newer principals than the cluster knows, they replace those of the backup. The withdrawn tokens and removed
     * hosts in the report are recorded in any case.
     */
    private void takeRestore(RestoreReport report, long now) {
        if (restore.getIndex() < report.getIndex()) {
            restore = RestoreProgress.newBuilder().setIndex(report.getIndex()).build();
        }
        AccessState newer = report.getNewer();
        newer.getWithdrawnList().forEach(it -> times.raise(WITHDRAWN + it, now));
        newer.getRemovedHostsList().forEach(it -> times.raise(REMOVED_HOST + it.getName(), now));
        if (newer.getRevision() > restore.getKnownRevision()) {
            report.getDeletedPrincipalsList().forEach(name -> store(name, null));
            for (ByteString encoded : newer.getPrincipalsList()) {
                Principal principal = parse(Principal.parser(), text(encoded));
                store(principal.getName(), principal);
            }
            isRequired = newer.getIsRequired() || (restore.getIsChanged() && isRequired);
            areIdsBound = newer.getAreIdsBound() || (restore.getIsChanged() && areIdsBound);
            // A further restore of the same backup must take this state for the newer one.
            revision = Math.max(revision, newer.getRevision());
            restore = restore.toBuilder().setKnownRevision(newer.getRevision()).build();
        }
        TreeSet<String> removed = new TreeSet<>(report.getRemovedTokensList());
        for (Principal principal : List.copyOf(principals.values())) {
            List<PrincipalToken> kept = principal.getTokensList().stream()
                    .filter(it -> !removed.contains(hashOf(it)))
                    .toList();
            if (kept.size() < principal.getTokensCount()) {
                store(
                        principal.getName(),
                        principal.toBuilder().clearTokens().addAllTokens(kept).build());
            }
        }
        // A node that has rejoined can have seen the progress of an earlier restore, which the backup contains.
        if (restore.getIndex() == report.getIndex()) {
            RestoreProgress.Builder progress =
                    restore.toBuilder().setIsComplete(restore.getIsComplete() || report.getEndsWait());
            if (!restore.getReportedNodesList().contains(report.getNodeId())) {
                progress.addReportedNodes(report.getNodeId());
            }
            restore = progress.build();
        }
        dirty.add(RESTORE);
    }

    private void store(String name, @Nullable Principal principal) {
        put(name, principal);
        dirty.add(PRINCIPAL + name);
    }

    // ---- changes of administrators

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
        if (policy.ownerOf(sha256).isPresent()) {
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

    private String changeLogin(ChangeAccessRequest.LoginChange request, boolean adds) {
        return locks.featureLevel() < FeatureLevel.PROVIDER_LOGINS
                ? UNKNOWN_CHANGE
                : PrincipalLogins.change(request, adds, principals, this::replace);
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
                        + 2L * PART_BYTES * principal.getLoginsCount()
                        + 2L * principal.getSerializedSize();
    }

    @Override
    public long bytes() {
        return bytes
                + (long) PART_BYTES * times.ids().size()
                + (long) PRINCIPAL_BYTES * members.all().size();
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
        return new AccessPolicy(
                principals.values(),
                new AccessPolicy.Settings(revision, nodeSecret, isRequired, areIdsBound),
                ClusterRecords.of(members.all(), times));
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
        return () -> Stream.of(
                        members.all().keySet().stream().map(id -> StoredMembers.RECORD + id),
                        principals.keySet().stream().map(name -> PRINCIPAL + name),
                        Stream.of(RESTORE).filter(id -> restore.getIndex() != 0),
                        Stream.of(SETTINGS).filter(id -> revision > 0),
                        times.ids().stream())
                .flatMap(ids -> ids)
                .map(id -> Map.entry(id, record(id).orElseThrow()))
                .iterator();
    }

    private Optional<String> record(String id) {
        if (id.equals(RESTORE)) {
            return Optional.of(text(restore.toByteString()));
        }
        if (id.startsWith(StoredMembers.RECORD)) {
            return Optional.ofNullable(members.all().get(id.substring(StoredMembers.RECORD.length())))
                    .map(it -> text(it.toByteString()));
        }
        if (StoredTimes.isId(id)) {
            return times.get(id).map(String::valueOf);
        }
        return id.equals(SETTINGS)
                ? Optional.of(revision + " " + nodeSecret + " " + isRequired + (areIdsBound ? " " + BOUND : ""))
                : Optional.ofNullable(principals.get(id.substring(PRINCIPAL.length())))
                        .map(it -> text(it.toByteString()));
    }

    @Override
    public long digest() {
        if (revision == 0 && times.ids().isEmpty() && members.all().isEmpty()) {
            return 0;
        }
        Digest digest = new Digest();
        records().forEach(it -> digest.add(it.getKey()).add(it.getValue()));
        return digest.value();
    }
}
