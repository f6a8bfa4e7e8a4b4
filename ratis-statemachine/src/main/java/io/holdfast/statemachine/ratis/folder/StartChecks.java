package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the data folder and the port before Ratis starts, and creates messages for what is wrong.
 *
 * <p>Ratis would start with the data of another cluster. If the port is in use, it would end the process without a
 * message.
 */
public final class StartChecks {
    private static final Logger LOG = LoggerFactory.getLogger(StartChecks.class);

    private StartChecks() {}

    public static void check(RaftNodeConfig config) throws IOException {
        checkFolder(config);
        checkFiles(config);
        checkPort(config);
    }

    private static void checkFolder(RaftNodeConfig config) throws IOException {
        Path storage = RaftSettings.storage(config);
        if (storage.toAbsolutePath().toString().contains(",")) { // Ratis reads its setting as a list of folders
            throw new IOException("Data folder " + config.folder().toAbsolutePath()
                    + " cannot be used: its path must not contain a comma; choose another folder");
        }
        Path own = GroupFolder.of(config).root();
        Optional<Path> other;
        try {
            Folders.create(storage);
            try (Stream<Path> folders = Files.list(storage)) {
                other = folders.filter(Files::isDirectory)
                        .filter(folder -> !folder.equals(own))
                        .findFirst();
            }
        } catch (IOException e) {
            throw unusable(config, e);
        }
        if (other.isPresent()) {
            throw new IOException("Data folder " + config.folder() + " belongs to another cluster than "
                    + config.cluster() + ": it contains " + other.get());
        }
    }

    private static void checkFiles(RaftNodeConfig config) throws IOException {
        GroupFolder folder = GroupFolder.of(config);
        try {
            if (folder.isEmpty()) {
                return;
            }
            FileChannel lock = folder.lock();
            try {
                long snapshotIndex = StateStore.check(folder.root(), config.cluster());
                ReceivedMembers.recover(folder, snapshotIndex);
                MetaGuard.check(folder, LogCheck.check(folder.current(), snapshotIndex));
                // Delete the file in which Ratis saves the members of its first start. Until the log names members,
                // they must come from the configuration, and a joining node must start with none. If the file stayed,
                // Ratis would refuse a corrected configuration, and would start a joining node as a member.
                Files.deleteIfExists(folder.firstMembers());
            } finally {
                lock.close();
            }
        } catch (DamagedDataException e) {
            throw e;
        } catch (IOException e) {
            throw unusable(config, e);
        }
    }

    /**
     * Keeps a node without a log from starting a new cluster if it has belonged to one, because the new cluster would
     * grant held locks, with smaller fencing tokens. A node saves the id of its cluster after the first log entries, so
     * an interrupted first start leaves no id.
     *
     * @param saved what the node has saved about its membership
     * @return the membership with which the node starts
     * @throws IOException if the node has belonged to a cluster, and knows no other node that could have the data
     */
    public static SavedMembership checkWithoutLog(RaftNodeConfig config, SavedMembership saved) throws IOException {
        Optional<ClusterId> former =
                NodeIdentity.read(config.nodeId(), config.folder()).clusterId();
        SavedMembership membership = saved;
        if (former.isPresent() && saved == SavedMembership.MEMBER) {
            if (config.members().size() == 1) {
                throw new IOException("Data folder " + config.folder() + " has lost its log: it belongs to the cluster "
                        + former.get().value() + ", but " + RaftSettings.storage(config) + " contains no data."
                        + " Restore a backup. If the cluster has other nodes, list them in members. To start a new"
                        + " cluster, which has no locks and starts again with small fencing tokens, move the data"
                        + " folder and its backups to another place, and run"
                        + " 'holdfast new-cluster --config FILE'");
            }
            LOG.warn(
                    "Node {} belongs to the cluster {} but has no log: it waits for the other members, and starts no"
                            + " new cluster",
                    config.nodeId(),
                    former.get().value());
            membership = SavedMembership.WAITING;
            membership.write(config.folder());
        }
        // The cluster can have been restored since, which gives it another id.
        NodeIdentity.delete(config.folder());
        return membership;
    }

    private static void checkPort(RaftNodeConfig config) throws BindException {
        Optional<IOException> failure = Ports.tryToBind(config.bindHost(), config.bindPort());
        if (failure.isPresent()) {
            throw cannotListen(config, failure.get());
        }
    }

    /** {@return an exception that names the address on which this node cannot listen} */
    public static BindException cannotListen(RaftNodeConfig config, Exception cause) {
        BindException named = new BindException("Raft cannot listen on " + config.bindAddress() + ": " + reason(cause));
        named.initCause(cause);
        return named;
    }

    /** {@return the {@link DamagedDataException} among the causes, or else an exception that names the data folder} */
    public static IOException unusable(RaftNodeConfig config, Exception cause) {
        for (Throwable inner = cause; inner != null; inner = inner.getCause()) {
            if (inner instanceof DamagedDataException damage) {
                return damage;
            }
        }
        return new IOException("Data folder " + config.folder() + " cannot be used: " + reason(cause), cause);
    }

    /** {@return the message of the innermost cause, which usually explains the problem best} */
    public static String reason(Throwable thrown) {
        String reason = thrown.toString();
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                reason = cause.getMessage();
            }
        }
        return reason;
    }
}
