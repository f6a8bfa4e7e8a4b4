package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limit;
import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.RememberedMembers;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.access.AccessPolicy;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.GivenUpLeases;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.membership.AccessReports;
import io.holdfast.server.membership.MemberMemory;
import io.holdfast.server.membership.MemberRecords;
import io.holdfast.server.routing.Cluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Prepares the state of a backup for a new cluster, with commands that are applied before the node first starts. An
 * instance is used for one restore.
 */
public final class RestoredState {
    /** What happens to the principals of the backup. */
    public enum Access {
        /** They stay as they are, because no later change can be missing. */
        UNCHANGED,
        /** They are refused until an operator accepts them, because a later revocation can be missing. */
        SUSPENDED,
        /** The operator has accepted them. */
        ACCEPTED
    }

    private final ServerConfig config;
    private final List<Cluster.Member> knownMembers;
    private final RememberedMembers memory;
    private final boolean isMemoryOfData;
    private final Access access;
    private final GivenUpLeases givenUp;
    private final Optional<AccessTokens.Content> tokenFile;

    private BackupHolds holds = BackupHolds.NONE;
    private List<String> invited = List.of();
    private List<String> uninvited = List.of();
    private boolean isSuspended;

    /**
     * Reads what the host knows, before its data is replaced.
     *
     * @throws StartException if the configuration does not allow a restore
     */
    public RestoredState(ServerConfig config, Access access, GivenUpLeases givenUp) throws StartException {
        if (config.get(ConfigKeys.MAX_FEATURE_LEVEL) < FeatureLevel.ACCESS_ONLY_IN_STATE) {
            throw new StartException(config.file() + ": a restored cluster has the feature level "
                    + FeatureLevel.ACCESS_ONLY_IN_STATE + "; remove " + ConfigKeys.MAX_FEATURE_LEVEL
                    + ", or restore with the earlier version");
        }
        this.config = config;
        this.knownMembers = knownMembers(config);
        this.memory = memory(config);
        this.isMemoryOfData = memory.getMembersCount() > 0 && MemberMemory.isIn(config.data());
        this.access = access;
        this.givenUp = givenUp;
        this.tokenFile = StartCheck.security(config).access().tokenFile();
    }

    /** {@return the members in the configuration, and those that the data on this host remembers} */
    static List<Cluster.Member> knownMembers(ServerConfig config) {
        return MemberMemory.merge(config, memory(config).getMembersList());
    }

    private static RememberedMembers memory(ServerConfig config) {
        try {
            return MemberMemory.read(config);
        } catch (IOException _) {
            return RememberedMembers.getDefaultInstance(); // damaged data must not prevent its replacement
        }
    }

    /**
     * {@return the first commands of the new cluster} This method also changes the table directly: it restarts each
     * lease with its full TTL, and can set lock-delays (see {@link GivenUpLeases#blockIn}).
     */
    List<Command> prepare(LockTable table) {
        table.restartLeases();
        holds = BackupHolds.of(table);
        AccessPolicy policy = AccessKeyspace.of(table).policy();
        List<Command> commands = new ArrayList<>();
        int storeMib = StoreMemory.of(table).firstLimit(0);
        commands.add(new Command.RaiseFeatureLevel(
                FeatureLevel.ACCESS_ONLY_IN_STATE, storeMib > Limit.STORE_MIB.usual() ? storeMib : 0));

        List<Cluster.Member> members = members(policy.cluster());
        invited = members.stream()
                .map(Cluster.Member::id)
                .filter(it -> !it.equals(config.node()))
                .toList();
        uninvited = policy.cluster().members().keySet().stream()
                .filter(it -> !invited.contains(it) && !it.equals(config.node()))
                .toList();
        // Repeat the removals that this host remembers, because they can have happened after the backup was made.
        if (memory.getRemovedKeysCount() + memory.getRemovedHostsCount() > 0) {
            commands.add(report(AccessReport.newBuilder()
                    .addAllWithdrawn(memory.getRemovedKeysList())
                    .addAllRemovedHosts(memory.getRemovedHostsList())));
        }
        if (!invited.isEmpty() || !policy.cluster().members().isEmpty()) {
            commands.add(report(AccessReport.newBuilder()
                    .setNote(ClusterNote.newBuilder()
                            .addAllForgotten(uninvited)
                            .addAllWithdrawnKeys(MemberRecords.keysOnlyOf(uninvited, policy.cluster()))
                            .addAllAdmitted(
                                    members.stream().map(MemberRecords::of).toList()))));
        }

        Optional<AccessTokens.Content> imported =
                tokenFile.filter(_ -> !policy.cluster().isImported());
        imported.ifPresent(it ->
                commands.add(report(it.toImport(id -> invited.contains(id) || id.equals(config.node())).toBuilder())));
        boolean suspends = access == Access.SUSPENDED && (!policy.isEmpty() || imported.isPresent());
        boolean resumes = access == Access.ACCEPTED && !policy.suspended().isEmpty();
        if (suspends) {
            commands.add(report(AccessReport.newBuilder().setSuspends(true)));
        } else if (resumes) {
            commands.add(AccessKeyspace.resume(System.currentTimeMillis(), AccessReports.newSecret()));
        }
        isSuspended = suspends || (!resumes && !policy.suspended().isEmpty());
        commands.addAll(givenUp.blockIn(table));
        return commands;
    }

    /**
     * {@return the members of the new cluster} Either the backup or the host's {@link MemberMemory} can be newer. A
     * node that either of them lists is therefore a member, unless one of them shows that it was removed.
     *
     * <p>If the data folder has no such memory, the host cannot know whether a member was removed after the backup. A
     * node that only the backup lists is then left out.
     */
    private List<Cluster.Member> members(ClusterRecords records) {
        Map<String, Cluster.Member> members = new TreeMap<>();
        if (isMemoryOfData) {
            MemberMemory.merge(config, records.members().values()).forEach(it -> members.put(it.id(), it));
        }
        knownMembers.forEach(it -> members.put(it.id(), it));
        members.keySet().removeIf(it -> !it.equals(config.node()) && isRemoved(it, records));
        return List.copyOf(members.values());
    }

    private boolean isRemoved(String id, ClusterRecords records) {
        return (records.removedMembers().containsKey(id) && !records.members().containsKey(id))
                || MemberMemory.showsRemoval(memory, id);
    }

    private static Command report(AccessReport.Builder report) {
        return AccessKeyspace.report(report.build(), System.currentTimeMillis(), AccessReports.newSecret());
    }

    /** {@return the holds of the backup} */
    public BackupHolds holds() {
        return holds;
    }

    /** {@return the ids of the nodes that the new cluster adds when they run without data} */
    public List<String> invited() {
        return invited;
    }

    /** {@return the ids of the members in the backup that the new cluster does not add} */
    public List<String> uninvited() {
        return uninvited;
    }

    /** {@return whether the new cluster refuses principals until an operator accepts them} */
    public boolean isSuspended() {
        return isSuspended;
    }
}
