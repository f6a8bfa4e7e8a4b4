package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PathConditions;
import io.holdfast.jepsen.network.PeerRequest;
import io.holdfast.jepsen.network.ReplyFault;
import io.holdfast.jepsen.network.ReplyFaults;
import io.holdfast.jepsen.process.BadDisk;
import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Disks that are slow, fail, or lose data. */
final class DiskFaults {
    private static final int SLOW_MILLIS = 400;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int HEADER_BYTES = 8;
    private static final int CHECKSUM_BYTES = 4;

    /** The size of an incomplete record, 2,000 bytes, as the log writes it. */
    private static final byte[] TORN_SIZE = {(byte) 0xd0, 0x0f};

    private static final int TORN_BYTES = 600;

    /** The most locks that are requested while a disk is stalled. */
    private static final int MAX_REQUESTS = 60;

    /** A leader repeats a request after 3 s without a reply. */
    private static final int REPEAT_TIMEOUT_SECONDS = 6;

    /** The time in which a request arrives. */
    private static final int ARRIVAL_MILLIS = 100;

    private static final Duration GRANT_TIMEOUT = Duration.ofSeconds(2);

    private DiskFaults() {}

    /** Syncs of the leader's disk take long. */
    static Nemesis slow() {
        return (targets, random) -> {
            targets.heal();
            NodeProcess victim = Victims.LEADER.among(targets, random).getFirst();
            BadDisk.slow(victim.folder(), SLOW_MILLIS);
            return new Fault(
                    "the disk of " + victim.id() + " takes " + SLOW_MILLIS + " ms for a sync",
                    () -> BadDisk.repair(victim.folder()) ? "syncs were slow" : "");
        };
    }

    /** The disk of any node completes no sync until the fault ends. */
    static Nemesis stall() {
        return (targets, random) -> {
            List<NodeProcess> running = targets.running(random);
            if (running.isEmpty()) {
                return Fault.none("stalled no disk, because no node was running");
            }
            NodeProcess victim = running.getFirst();
            BadDisk.stall(victim.folder());
            return new Fault(
                    "the disk of " + victim.id() + " is stalled",
                    () -> BadDisk.repair(victim.folder()) ? "syncs waited" : "");
        };
    }

    /**
     * The disk of one follower is stalled for some seconds. Meanwhile other followers are killed, so that the leader
     * has no majority without it, and locks are requested. When the disk continues, the leader is killed as soon as a
     * lock has been granted. Then all others return, and must know the lock.
     */
    static Nemesis stallAndKill() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            List<NodeProcess> followers = new ArrayList<>(targets.running(random));
            NodeProcess leader = Victims.LEADER.among(targets, random).getFirst();
            followers.remove(leader);
            if (followers.isEmpty()) {
                return Fault.none("stalled no disk, because the only node has no followers");
            }
            NodeProcess stalled = followers.removeFirst();
            int size = targets.cluster().nodes().size();
            List<NodeProcess> killed =
                    followers.stream().limit(size - (size / 2 + 1)).toList();
            boolean hasStalled = grantWhileStalled(targets, random, leader, stalled, killed);
            killed.forEach(NodeProcess::start);
            return new Fault(
                    "the disk of " + stalled.id() + " was stalled while " + ProcessFaults.names(killed)
                            + " was killed, and then " + leader.id(),
                    () -> {
                        targets.requireCaughtUp();
                        int granted = targets.holds().readAndRelease();
                        return hasStalled ? "syncs waited; " + granted + " long leases were granted" : "";
                    });
        };
    }

    private static boolean grantWhileStalled(
            FaultTargets targets, Random random, NodeProcess leader, NodeProcess stalled, List<NodeProcess> killed) {
        NetworkPath toStalled = new NetworkPath(leader.id(), stalled.id());
        boolean isLeaderCutOff = random.nextBoolean();
        try {
            BadDisk.stall(stalled.folder());
            TimeUnit.MILLISECONDS.sleep(1_500 + random.nextInt(1_000));
            killWhileRequesting(targets, killed);
            awaitNextEntries(targets, toStalled);
            long granted = targets.holds().granted();
            if (isLeaderCutOff) {
                // What the follower confirms now must be true, because the leader cannot send missing entries.
                targets.network().set(toStalled, PathConditions.CUT);
            }
            boolean hasStalled = BadDisk.repair(stalled.folder());
            targets.holds().awaitMore(granted, GRANT_TIMEOUT);
            leader.kill();
            return hasStalled;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            var unused = BadDisk.repair(stalled.folder());
            targets.network().set(toStalled, PathConditions.CLEAR);
        }
    }

    /** Requests locks all the time, so that the first log entry without a majority grants one of them. */
    private static void killWhileRequesting(FaultTargets targets, List<NodeProcess> victims)
            throws InterruptedException {
        Thread killing = Thread.startVirtualThread(() -> victims.forEach(NodeProcess::kill));
        for (int i = 0; i < MAX_REQUESTS && (killing.isAlive() || i < MAX_REQUESTS / 2); i++) {
            targets.holds().request();
            TimeUnit.MILLISECONDS.sleep(5);
        }
        killing.join();
    }

    /** Returns when the leader has sent entries to the follower again. */
    private static void awaitNextEntries(FaultTargets targets, NetworkPath path) throws InterruptedException {
        CountDownLatch sent = new CountDownLatch(1);
        targets.network().set(path.back(), request -> {
            if (request == PeerRequest.APPEND) {
                sent.countDown();
            }
            return ReplyFault.NONE;
        });
        boolean unused = sent.await(REPEAT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        targets.network().set(path.back(), ReplyFaults.NONE);
        TimeUnit.MILLISECONDS.sleep(ARRIVAL_MILLIS);
    }

    /** The syncs of a node fail. It must end by itself, and returns with a good disk. */
    static Nemesis fail() {
        return (targets, random) -> {
            targets.heal(); // one at a time, so that the others serve clients
            NodeProcess victim = targets.running(random).getFirst();
            BadDisk.fail(victim.folder());
            return new Fault("the disk of " + victim.id() + " fails", () -> {
                int exit = victim.awaitEnd(TIMEOUT);
                boolean hasFailed = BadDisk.repair(victim.folder());
                victim.start();
                return hasFailed ? "it ended by itself with exit code " + exit : "";
            });
        };
    }

    /** A node is killed while it writes a log record, as if the power had failed: the rest of the record is zeros. */
    static Nemesis tear() {
        return damage("left an incomplete record at the end of the log of ", (file, end, random) -> {
            byte[] part = new byte[TORN_BYTES];
            random.nextBytes(part);
            file.seek(end);
            file.write(TORN_SIZE);
            file.write(part);
            file.write(new byte[TORN_BYTES]);
        });
    }

    /**
     * A byte in the log of a stopped node changes. The node must refuse to start, and gets all data from the others.
     */
    static Nemesis flip() {
        return damage("flipped a byte in the log of ", (file, end, random) -> {
            long position = HEADER_BYTES + random.nextLong(end - HEADER_BYTES);
            file.seek(position);
            int before = file.read();
            file.seek(position);
            file.write(before ^ 1 << random.nextInt(Byte.SIZE));
        });
    }

    private interface Damage {
        /** Changes a log file whose last complete record ends at a position. */
        void apply(RandomAccessFile file, long end, Random random) throws IOException;
    }

    private static Nemesis damage(String what, Damage damage) {
        return (targets, random) -> {
            targets.heal();
            NodeProcess victim = targets.running(random).getFirst();
            victim.kill();
            try (var files = Files.walk(victim.data())) {
                Path log = files.filter(it -> it.getFileName().toString().startsWith("log_inprogress"))
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
                try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "rw")) {
                    damage.apply(file, endOfRecords(file), random);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            victim.start();
            return new Fault(what + victim.id(), () -> recover(targets, victim));
        };
    }

    /** A file has a header and then records, each with its size before it and a checksum after it. Zeros follow. */
    private static long endOfRecords(RandomAccessFile file) throws IOException {
        long end = HEADER_BYTES;
        while (end < file.length()) {
            file.seek(end);
            int size = 0;
            int next = file.read();
            for (int shift = 0; next >= 0; shift += 7) {
                size |= (next & 0x7f) << shift;
                if (next < 0x80) {
                    break;
                }
                next = file.read();
            }
            if (size == 0) {
                return end;
            }
            end = file.getFilePointer() + size + CHECKSUM_BYTES;
        }
        return end;
    }

    /** A node that refuses its files ends; then its operator lets it join the cluster again. */
    private static String recover(FaultTargets targets, NodeProcess victim) {
        Awaitility.await(victim.id() + " has a leader or ends")
                .atMost(TIMEOUT)
                .until(() -> !victim.isAlive() || victim.hasLeader());
        if (victim.isAlive()) {
            return "it started without the damaged part";
        }
        int exit = victim.awaitEnd(TIMEOUT);
        victim.startWith("--rejoin");
        targets.heal();
        return "it refused to start, with exit code " + exit + ", and joined again";
    }

    /** No node can write any more: all of them share a small disk. */
    static Nemesis fill() {
        return (targets, random) -> {
            Path filler = targets.cluster().folder().resolveSibling("filler");
            long bytes = fill(filler);
            return new Fault("filled the disk of all nodes with " + bytes / 1_000_000 + " MB", () -> {
                try {
                    Files.delete(filler);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                Set<String> ended = restart(targets.cluster().nodes());
                return ended.isEmpty()
                        ? "the disk was full, and no node had to write"
                        : String.join(", ", ended) + " ended because the disk was full";
            });
        };
    }

    private static long fill(Path filler) {
        byte[] piece = new byte[1 << 16];
        long written = 0;
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (true) {
                out.write(piece);
                written += piece.length;
            }
        } catch (IOException e) {
            return written; // the disk is full
        }
    }

    /**
     * Returns the nodes that had ended, when all have a leader again. Some end only after there is space, because a
     * write failed just before.
     */
    private static Set<String> restart(List<NodeProcess> nodes) {
        Set<String> ended = new ConcurrentSkipListSet<>();
        Awaitility.await("all nodes have a leader").atMost(TIMEOUT).until(() -> {
            for (NodeProcess node : nodes) {
                if (!node.isAlive()) {
                    ended.add(node.id());
                    node.start();
                }
            }
            return nodes.stream().allMatch(NodeProcess::hasLeader);
        });
        return ended;
    }
}
