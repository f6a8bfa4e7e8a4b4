package io.holdfast.server.access;

import io.holdfast.internal.v1.MemberRecord;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What the replicated state says about the members, the file {@code access.tokens} and the backups. Times are in ms
 * since 1970.
 *
 * @param members the members that have reported a key, and the invited nodes, by their id
 * @param removedMembers when the removal of members has begun, by their id
 * @param removedHosts the hosts of those members
 * @param withdrawn the hashes of the keys and of the tokens from files that are refused
 * @param fileTokens the hashes of the administrators' tokens that came from the file
 * @param isImported whether the cluster has imported the file, which grants nothing from then on
 * @param backupsBegun since when the nodes make backups
 * @param backupFetched when a client has last received a backup
 */
public record ClusterRecords(
        Map<String, MemberRecord> members,
        Map<String, Long> removedMembers,
        Set<String> removedHosts,
        Set<String> withdrawn,
        Set<String> fileTokens,
        boolean isImported,
        Optional<Long> backupsBegun,
        Optional<Long> backupFetched) {
    /** The records of a new cluster. */
    static final ClusterRecords NONE = of(Map.of(), new StoredTimes(_ -> {}));

    static ClusterRecords of(Map<String, MemberRecord> members, StoredTimes times) {
        return new ClusterRecords(
                new TreeMap<>(members),
                times.of(StoredTimes.WITHDRAWN + StoredTimes.MEMBER),
                times.of(StoredTimes.REMOVED_HOST).keySet(),
                times.of(StoredTimes.WITHDRAWN).keySet(),
                times.of(StoredTimes.FILE_TOKEN).keySet(),
                times.has(StoredTimes.IMPORTED),
                times.get(StoredTimes.BACKUPS_BEGUN),
                times.get(StoredTimes.BACKUP_FETCHED));
    }
}
