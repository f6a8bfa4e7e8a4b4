package io.holdfast.server.withdrawal;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.core.LockTable;
import io.holdfast.internal.v1.AccessState;
import io.holdfast.internal.v1.RememberedAccess;
import io.holdfast.internal.v1.RestoreProgress;
import io.holdfast.internal.v1.RestoreReport;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.v1.Principal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Carries what a host knows about access from its old data into a restored cluster.
 *
 * <p>All members must restore the same state, but each can know something else. So each keeps its knowledge beside the
 * state, and reports it after the start. Nodes serve when all members have reported, because any of them can be the
 * only one that still knows a change.
 */
public final class RestoredAccess {
    private final boolean isBackupTrusted;
    private RememberedAccess old = RememberedAccess.getDefaultInstance();
    private AccessState backup = AccessState.getDefaultInstance();
    private List<String> oldMembers = List.of();

    /**
     * Begins without knowledge.
     *
     * @param isBackupTrusted whether the operator accepts the access in the backup if this host knows nothing later
     */
    public RestoredAccess(boolean isBackupTrusted) {
        this.isBackupTrusted = isBackupTrusted;
    }

    /** There are principals, and nothing shows which of them still have access. */
    public static final class UndecidedException extends Exception {
        private static final long serialVersionUID = 1L;

        UndecidedException(List<String> names, String cause) {
            super("the cluster would have the principals "
                    + String.join(", ", names.subList(0, Math.min(10, names.size())))
                    + (names.size() > 10 ? " and " + (names.size() - 10) + " more" : "")
                    + ", and " + cause);
        }
    }

    /** Takes what the old data remembers. It outlasts a damaged log. */
    public void readMemory(AccessMemory memory) {
        old = memory.content;
        oldMembers = old.getRestore().getMembersList();
    }

    /** Takes the ids of the members in the old data, after {@link #readMemory}. */
    public void readMembers(List<String> ids) {
        oldMembers = ids;
    }

    /** Takes the state at the end of the old log, after {@link #readMemory}. It can be a moment newer. */
    public void readLog(LockTable table) {
        AccessState logged = AccessKeyspace.of(table).policy().state();
        // A restored node that has not served yet has an earlier backup in its log.
        if (logged.getRevision() > old.getState().getRevision() && !old.hasRestore()) {
            old = old.toBuilder().setState(logged).build();
        }
    }

    /** Takes the state in the backup. */
    public void readBackup(LockTable table) {
        backup = AccessKeyspace.of(table).policy().state();
    }

    /** {@return whether the old data continues the history of the backup} */
    public boolean isKnown() {
        return hasSameHistory() && old.getState().getRevision() >= backup.getRevision();
    }

    /** {@return whether the old data is from the cluster of the backup} It can be older, if its node was down. */
    private boolean hasSameHistory() {
        AccessState known = old.getState();
        return known.getRevision() > 0
                && (backup.getRevision() == 0 || known.getNodeSecret().equals(backup.getNodeSecret()));
    }

    /**
     * Writes what the restored node must report.
     *
     * @param index the log index after which the restored cluster begins
     * @param members the ids of the members of that cluster
     * @param hasTokenFile whether its nodes have the key {@code access.tokens}
     */
    public void save(Path dataFolder, long index, List<String> members, boolean hasTokenFile)
            throws IOException, UndecidedException {
        if (!isBackupTrusted) {
            requireCompleteKnowledge(members);
        }
        boolean isNewer = isKnown() && !old.getState().equals(backup);
        boolean awaitsOthers = members.size() > 1 && (backup.getRevision() > 0 || hasTokenFile);
        RememberedAccess.Builder memory = old.toBuilder().clearRestore();
        if (isNewer) {
            Set<String> valid = tokensOf(old.getState());
            memory.getRestoreBuilder()
                    .setBackup(backup)
                    .addAllRemovedTokens(tokensOf(backup).stream()
                            .filter(it -> !valid.contains(it))
                            .sorted()
                            .toList());
        } else {
            // A token that another history has withdrawn can still be in the file.
            memory.addAllRemovedFileTokens(old.getState().getWithdrawnList().stream()
                            .filter(it -> !it.startsWith(AccessKeyspace.markOfMember("")))
                            .toList())
                    .clearState();
            if (hasSameHistory()) {
                memory.setState(backup); // for a repeated restore, which can have an older backup
            }
        }
        if (isNewer || awaitsOthers) {
            memory.getRestoreBuilder()
                    .setIndex(index)
                    .setIsNewer(isNewer)
                    .setAwaitsOthers(awaitsOthers)
                    .addAllMembers(members);
        }
        if (!memory.build().equals(RememberedAccess.getDefaultInstance())) {
            AccessMemory.write(dataFolder, memory.build());
        }
    }

    /** A majority has stored each change, so only a majority of the old members is sure to know all of them. */
    private void requireCompleteKnowledge(List<String> members) throws IOException, UndecidedException {
        List<String> names = principalsOf(isKnown() ? old.getState() : backup).stream()
                .map(Principal::getName)
                .toList();
        if (names.isEmpty()) {
            return;
        }
        if (!hasSameHistory()) {
            throw new UndecidedException(
                    names,
                    "this host has no data that shows which access tokens were removed after the backup. If the host"
                            + " still has its old data, put it back and use --replace");
        }
        if (2 * oldMembers.stream().filter(members::contains).count() <= oldMembers.size()) {
            throw new UndecidedException(
                    names,
                    "this host can have missed the removal of an access token: the new members " + members
                            + " are not a majority of the old ones "
                            + (oldMembers.isEmpty() ? "(their list cannot be read)" : oldMembers.toString())
                            + ". If more old hosts have their data, keep them as members");
        }
    }

    /**
     * What a restored node knows, and its cluster does not.
     *
     * @param conflicts the principals that the report leaves out, because the cluster has changed them too
     */
    record Differences(RestoreReport report, List<String> conflicts) {}

    /** Compares the memory of a node with the present state of its restored cluster. */
    static Differences compare(RememberedAccess memory, AccessState state, RestoreProgress progress)
            throws IOException {
        RestoreReport.Builder report = RestoreReport.newBuilder()
                .setIndex(progress.getIndex())
                .addAllRemovedTokens(memory.getRestore().getRemovedTokensList())
                .setBaseRevision(state.getRevision());
        List<String> conflicts = new ArrayList<>();
        if (memory.getRestore().getIsNewer()) {
            Map<String, Principal> known = byName(memory.getState());
            Map<String, Principal> present = byName(state);
            Map<String, Principal> inBackup = byName(memory.getRestore().getBackup());
            AccessState.Builder newer = memory.getState().toBuilder().clearPrincipals();
            Set<String> names = new TreeSet<>(known.keySet());
            names.addAll(present.keySet());
            names.removeIf(it -> Objects.equals(known.get(it), present.get(it)));
            for (String name : names) {
                Principal own = known.get(name);
                if (progress.getIsChanged() && !Objects.equals(present.get(name), inBackup.get(name))) {
                    if (!Objects.equals(own, inBackup.get(name)) && newer.getRevision() > progress.getKnownRevision()) {
                        conflicts.add(name);
                    }
                } else if (own == null) {
                    report.addDeletedPrincipals(name);
                } else {
                    newer.addPrincipals(own.toByteString());
                }
            }
            report.setNewer(newer);
        }
        return new Differences(report.build(), conflicts);
    }

    private static Map<String, Principal> byName(AccessState state) throws InvalidProtocolBufferException {
        return principalsOf(state).stream().collect(Collectors.toMap(Principal::getName, it -> it));
    }

    private static Set<String> tokensOf(AccessState state) throws InvalidProtocolBufferException {
        return principalsOf(state).stream()
                .flatMap(it -> it.getTokensList().stream())
                .map(AccessKeyspace::hashOf)
                .collect(Collectors.toSet());
    }

    static List<Principal> principalsOf(AccessState state) throws InvalidProtocolBufferException {
        List<Principal> principals = new ArrayList<>();
        for (ByteString encoded : state.getPrincipalsList()) {
            principals.add(Principal.parseFrom(encoded));
        }
        return principals;
    }
}
