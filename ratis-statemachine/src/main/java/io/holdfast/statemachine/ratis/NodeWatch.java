package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.disk.DiskGuard;
import io.holdfast.statemachine.disk.DiskState;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.MetaGuard;
import io.holdfast.statemachine.ratis.folder.MetaLag;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the disk and the files of a running node. It stops the node if Ratis cannot write, and transfers leadership
 * if the disk is bad. Thread safe.
 */
final class NodeWatch {
    private static final Logger LOG = LoggerFactory.getLogger(NodeWatch.class);

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final LockStateMachine stateMachine;
    private final Runnable transferLeadership;
    private final MetaGuard metaGuard;

    // Guards the next two objects, which are not thread safe.
    private final ReentrantLock lock = new ReentrantLock();
    private final MetaLag metaLag;
    private final DiskGuard diskGuard;

    private volatile DiskState disk;

    /**
     * Checks the disk once.
     *
     * @param transferLeadership makes another node the leader; runs on its own thread
     */
    NodeWatch(RaftNodeConfig config, RaftServer server, LockStateMachine stateMachine, Runnable transferLeadership) {
        GroupFolder folder = GroupFolder.of(config);
        this.server = server;
        this.groupId = RaftSettings.groupId(config);
        this.stateMachine = stateMachine;
        this.transferLeadership = transferLeadership;
        this.metaGuard = new MetaGuard(folder, System::nanoTime);
        this.metaLag = new MetaLag(folder, System::nanoTime);
        this.diskGuard = new DiskGuard(config.folder(), config.diskReserveBytes(), System::nanoTime);
        this.disk = diskGuard.check(-1, -1);
    }

    /** {@return the result of the last disk check} */
    DiskState disk() {
        return disk;
    }

    /** Runs all checks. Must be called several times a second. */
    void poll() {
        lock.lock();
        try {
            metaGuard.poll();
            RaftServer.Division division = server.getDivision(groupId);
            if (division.getInfo().isAlive()) {
                check(division);
            }
        } catch (IOException e) {
            LOG.debug("Raft is closed or has not opened the log", e);
        } finally {
            lock.unlock();
        }
    }

    private void check(RaftServer.Division division) throws IOException {
        DivisionInfo info = division.getInfo();
        metaGuard.setLogStart(division.getRaftLog().getStartIndex());
        metaLag.poll(info.getCurrentTerm(), division.getRaftLog().loadMetadata().getTerm())
                .ifPresent(stateMachine::fail);
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        disk = diskGuard.check(
                last == null ? -1 : last.getIndex(), division.getRaftLog().getFlushIndex());
        if (info.isLeaderReady() && diskGuard.startTransfer()) {
            Thread.ofPlatform().name("holdfast-hand-over").daemon().start(transferLeadership);
        }
    }

    /** Saves the state of the files. Must be called after Ratis has stopped. */
    void close() {
        metaGuard.close();
    }
}
