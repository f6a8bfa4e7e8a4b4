package io.holdfast.server.withdrawal;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.core.LockTable;
import io.holdfast.internal.v1.AccessState;
import io.holdfast.internal.v1.RememberedAccess;
import io.holdfast.internal.v1.RestoreReport;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.v1.Principal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Carries what a host knows about access from its old data into a restored cluster.
 *
 * <p>All members must restore the same state, but each can know something else. So each keeps its knowledge beside the
 * state, and reports it after the start. Nodes serve when a majority has reported, because a majority had stored each
 * change.
 */
public final class RestoredAccess {
    private final boolean isBackupTrusted;
    private RememberedAccess old = RememberedAccess.getDefaultInstance();
    private AccessState backup = AccessState.getDefaultInstance();

    /**
     * Begins without knowledge.
     *
     * @param isBackupTrusted whether the operator accepts the access in the backup if this host knows nothing later
     */
    public RestoredAccess(boolean isBackupTrusted) {
        this.isBackupTrusted = isBackupTrusted;
    }

    /** The backup has principals, and nothing shows which of them still have access. */
    public static final class UndecidedException extends Exception {
        private static final long serialVersionUID = 1L;

        UndecidedException(List<String> names) {
            super("the backup has the principals " + String.join(", ", names.subList(0, Math.min(10, names.size())))
                    + (names.size() > 10 ? " and " + (names.size() - 10) + " more" : "")
                    + ", and this host has no data that shows which access tokens were removed after it");
        }
    }

    /** Takes what the old data remembers. It outlasts a damaged log. */
    public void readMemory(AccessMemory memory) {
        old = memory.content;
    }

    /** Takes the state at the end of the old log, after {@link #readMemory}. It can be a moment newer. */
    public void readLog(LockTable table) {
        AccessState logged = AccessKeyspace.of(table).policy().state();
        // A restored node that has not reported yet has an earlier backup in its log.
        if (logged.getRevision() > old.getState().getRevision()
                && !old.getRestore().getIsNewer()) {
            old = old.toBuilder().setState(logged).build();
        }
    }

    /** Takes the state in the backup. */
    public void readBackup(LockTable table) {
        backup = AccessKeyspace.of(table).policy().state();
    }

    /** {@return whether the old data continues the history of the backup} */
    public boolean isKnown() {
        AccessState known = old.getState();
        return known.getRevision() > 0
                && known.getRevision() >= backup.getRevision()
                && (backup.getRevision() == 0 || known.getNodeSecret().equals(backup.getNodeSecret()));
    }

    /**
     * Writes what the restored node must report.
     *
     * @param index the log index after which the restored cluster begins
     * @param hasOthers whether that cluster has more members
     */
    public void save(Path dataFolder, long index, boolean hasOthers) throws IOException, UndecidedException {
        if (!isKnown() && backup.getPrincipalsCount() > 0 && !isBackupTrusted) {
            throw new UndecidedException(
                    principalsOf(backup).stream().map(Principal::getName).toList());
        }
        boolean isNewer = isKnown() && !old.getState().equals(backup);
        // All members decide this alike, so each one that waits gets its reports.
        boolean awaitsOthers = hasOthers && backup.getRevision() > 0;
        RememberedAccess.Builder memory = old.toBuilder().clearRestore();
        if (isNewer) {
            Set<String> valid = tokensOf(old.getState());
            memory.getRestoreBuilder()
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
        }
        if (isNewer || awaitsOthers) {
            memory.getRestoreBuilder().setIndex(index).setIsNewer(isNewer).setAwaitsOthers(awaitsOthers);
        }
        if (!memory.build().equals(RememberedAccess.getDefaultInstance())) {
            AccessMemory.write(dataFolder, memory.build());
        }
    }

    /** {@return the report of a restored node to a cluster with the given state} */
    static RestoreReport report(RememberedAccess memory, String nodeId, AccessState present) throws IOException {
        RestoreReport.Builder report = RestoreReport.newBuilder()
                .setIndex(memory.getRestore().getIndex())
                .setNodeId(nodeId)
                .addAllRemovedTokens(memory.getRestore().getRemovedTokensList())
                .setBaseRevision(present.getRevision());
        if (memory.getRestore().getIsNewer()) {
            AccessState known = memory.getState();
            Set<ByteString> unchanged = Set.copyOf(present.getPrincipalsList());
            Set<String> names =
                    principalsOf(known).stream().map(Principal::getName).collect(Collectors.toSet());
            report.setNewer(known.toBuilder()
                            .clearPrincipals()
                            .addAllPrincipals(known.getPrincipalsList().stream()
                                    .filter(it -> !unchanged.contains(it))
                                    .toList()))
                    .addAllDeletedPrincipals(principalsOf(present).stream()
                            .map(Principal::getName)
                            .filter(it -> !names.contains(it))
                            .toList());
        }
        return report.build();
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
