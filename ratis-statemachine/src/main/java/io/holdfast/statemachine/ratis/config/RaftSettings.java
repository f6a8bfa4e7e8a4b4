package io.holdfast.statemachine.ratis.config;

import io.holdfast.statemachine.ratis.flow.RequestSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Creates the settings of Ratis from the configuration of a node. Each setting that differs from the default of Ratis
 * has a comment with the reason.
 */
public final class RaftSettings {
    private static final SizeInBytes APPEND_BUFFER = SizeInBytes.valueOf("4MB");

    /** The maximum size of an encoded entry: what Ratis can send at once, minus what it adds to an entry. */
    public static final int MAX_ENTRY_BYTES = APPEND_BUFFER.getSizeInt() - 4096;

    /** The maximum size of a record in the log. Ratis cannot read larger ones. */
    public static final int MAX_RECORD_BYTES = APPEND_BUFFER.getSizeInt();

    private static final SizeInBytes SEGMENT = SizeInBytes.valueOf("16MB");

    /**
     * No file of the log reaches this size. A file is larger than a segment, because Ratis allocates space in advance
     * and checks the size before it appends.
     */
    public static final long MAX_SEGMENT_FILE_BYTES = SEGMENT.getSize() + 4 * APPEND_BUFFER.getSize();

    private RaftSettings() {}

    /** {@return the Raft group with the configured members, for a new cluster} */
    public static RaftGroup group(RaftNodeConfig config) {
        List<RaftPeer> peers = config.members().stream().map(RaftPeers::of).toList();
        return RaftGroup.valueOf(groupId(config), peers);
    }

    /** {@return the Raft group for a node that waits to be added, and receives the members from the leader} */
    public static RaftGroup groupWithoutMembers(RaftNodeConfig config) {
        return RaftGroup.valueOf(groupId(config), List.of());
    }

    public static RaftGroupId groupId(RaftNodeConfig config) {
        byte[] name = ("holdfast/" + config.cluster()).getBytes(StandardCharsets.UTF_8);
        return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(name));
    }

    /** {@return the folder in which Ratis creates a folder for each Raft group} */
    public static Path storage(RaftNodeConfig config) {
        return config.folder().resolve("raft");
    }

    /** {@return all settings of Ratis} */
    public static RaftProperties of(RaftNodeConfig config) {
        RaftProperties properties = new RaftProperties();
        // By default both are in the temporary folder of the system.
        RaftServerConfigKeys.setStorageDir(properties, List.of(storage(config).toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(
                properties, config.folder().resolve("removed").toFile());
        setLog(properties);
        setTimeouts(properties, config);
        setSnapshots(properties);
        return properties;
    }

    private static void setLog(RaftProperties properties) {
        // By default Ratis appends a second entry after each commit. This doubles the disk syncs, and the log of an
        // idle cluster grows.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // By default a follower passes each request through two more threads, to keep requests in order.
        // ReplicationGate already does that.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // Ratis fills this much of the file with zeros in advance. With the default of 4 MiB, the entry that has to
        // sync them waits for many milliseconds, on all nodes at once.
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("256KB"));
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SEGMENT);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SEGMENT);
        // At its start, Ratis keeps the entries of this many files in memory, whatever their size. The default is 6.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, APPEND_BUFFER);
        // This buffer always occupies memory. Ratis needs room for the largest entry with its length and checksum.
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(APPEND_BUFFER.getSize() + 4096));
    }

    private static void setSnapshots(RaftProperties properties) {
        // Ratis would take snapshots on the thread that applies log entries. The Snapshotter uses its own thread.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
        // By default a stopped follower prevents the deletion of old log entries. It can receive a snapshot instead.
        // KeptLog keeps the entries that a running follower needs.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        // SnapshotPieces joins as many of these as the link to a follower allows.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
                properties, SizeInBytes.valueOf(RequestSize.MIN_BYTES));
    }

    private static void setTimeouts(RaftProperties properties, RaftNodeConfig config) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(config.electionTimeoutMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(config.electionTimeoutMax()));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(properties, millis(Duration.ofSeconds(5)));
        // A new member can be silent while it loads a snapshot. By default the leader gives up after 1.8 s.
        RaftServerConfigKeys.setStagingTimeout(properties, TimeDuration.valueOf(15, TimeUnit.SECONDS));
        // By default Ratis closes a node that was frozen for a minute. This is not necessary for safety: the node
        // detects that it is behind, and catches up.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));
        // A leader that lost its majority waits before it becomes a candidate again, so that a node with better
        // connections can become the leader. The default of 10 s is too long if only its log has the last entry.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, millis(config.electionTimeoutMax().multipliedBy(2)));
        // A short memory for requests is enough, because each entry is sent once. The lock table recognizes repeated
        // requests of clients. With a longer time, the garbage collector would have to copy each reply.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, millis(Duration.ofMillis(100)));
    }

    private static TimeDuration millis(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}
