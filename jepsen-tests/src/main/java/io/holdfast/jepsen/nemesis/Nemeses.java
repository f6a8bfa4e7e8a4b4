package io.holdfast.jepsen.nemesis;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** All nemeses by name. */
public final class Nemeses {
    /** Also upgrades a cluster whose nodes have another program installed. */
    public static final String ALL_KILL = "all-kill";

    /** Needs a {@link io.holdfast.jepsen.network.ClockedHosts}. */
    public static final String CLOCKS = "clock-jumps";

    /** Needs nodes of the {@linkplain io.holdfast.jepsen.process.NodeProcess#OLD_VERSION old version}. */
    public static final String UPGRADE = "upgrade";

    /** Loses acknowledged changes and stops all nodes, so it runs alone, and only with the workload {@code holders}. */
    public static final String RESTORE = "restore";

    /**
     * Needs a cluster that {@linkplain io.holdfast.jepsen.process.TestPrincipals#requireCredentials requires
     * credentials}.
     */
    public static final String PERMISSIONS = "permissions-restart";

    /** Needs the same. */
    public static final String PERMISSIONS_BEHIND = "permissions-behind";

    /** Checks that its follower catches up while the link is narrow. */
    public static final String NARROW_LINK = "narrow-link";

    /** New locks are refused meanwhile. */
    public static final String FULL_STORE = "full-store";

    /** Needs nodes {@link io.holdfast.jepsen.process.RealCluster#WITH_HTTP_PORT}. */
    public static final String NEIGHBOUR = "noisy-neighbour";

    /** The start of the names of all disk faults. Nodes may log errors about a bad disk. */
    public static final String DISK = "disk-";

    /** Needs a {@link io.holdfast.support.server.SmallDisk}. */
    public static final String FULL_DISK = DISK + "full";

    /** The start of the names of all power failures, which need a {@link io.holdfast.jepsen.process.PowerSupply}. */
    public static final String POWER = "power-";

    /** Needs nodes {@link io.holdfast.jepsen.process.RealCluster#WITH_LOG_PIPE}. */
    public static final String UNREAD_LOG = "unread-log";

    /** Checks the service after each change of the members. */
    public static final String RESIZE = "resize";

    /** Asks {@code holdfast doctor} while its fault is present. */
    public static final String BLOCKED_PORT = "blocked-client-port";

    /** Asks {@code holdfast doctor} while its fault is present. */
    public static final String EXPIRED_CERTIFICATE = "expired-certificate";

    /** Needs nodes with a short {@code raft.priority-delay}. Checks that each other node continues to serve. */
    public static final String PREFERRED_PARTITION = "preferred-partition";

    /** Checks that each other node continues to serve. */
    public static final String RESTART_TRANSFER = "restart-transfer";

    /**
     * How long a fault lasts, unless its nemesis needs more time.
     *
     * @param minMillis at least this
     * @param maxMillis less than this
     */
    record Range(long minMillis, long maxMillis) {}

    private record Entry(String description, Nemesis nemesis, Range duration) {}

    /**
     * These leave a majority of the nodes undisturbed, and last so long that clients must be served before they end.
     */
    private static final Set<String> SERVICE_IS_DUE = Set.of(
            DISK + "stall",
            "silent-clients",
            "idle-connections",
            BLOCKED_PORT,
            EXPIRED_CERTIFICATE,
            UNREAD_LOG,
            UPGRADE);

    /** In the order of {@code list}. New ones come last, because the seeds of the matrix follow this order. */
    private static final Map<String, Entry> ALL = new LinkedHashMap<>();

    static {
        add("leader-kill", "kill -9 of the leader, if no other node is down", ProcessFaults.killLeader());
        add("majority-kill", "kill -9 of a majority", ProcessFaults.kill(Victims.MAJORITY));
        add(ALL_KILL, "kill -9 of all nodes at once", ProcessFaults.kill(Victims.ALL));
        add("rolling-kill", "kill -9 of each node in turn", ProcessFaults.killEachInTurn());
        add("leader-pause", "SIGSTOP of the leader", ProcessFaults.pause(Victims.LEADER));
        add("random-pause", "SIGSTOP of any node", ProcessFaults.pause(Victims.ANY));
        add("all-pause", "SIGSTOP of all nodes", ProcessFaults.pause(Victims.ALL));
        add("partition-halves", "a minority is cut off", NetworkFaults.cut(NetworkFaults::minority));
        add(
                "partition-leader",
                "the leader is cut off from the nodes, but not from clients",
                NetworkFaults.cut(NetworkFaults::aroundLeader));
        add(
                "partition-one-way",
                "no node receives data from the leader, or the leader from no node",
                NetworkFaults.cut(NetworkFaults::oneWay));
        add("partition-bridge", "two halves that only one node reaches", NetworkFaults.cut(NetworkFaults::bridge));
        add("partition-ring", "each node reaches its neighbours only", NetworkFaults.cut(NetworkFaults::ring));
        add(
                "partition-flapping",
                "a minority is cut off and returns, again and again",
                NetworkFaults.flap(NetworkFaults::minority));
        add("slow-network", "a delay of 50 ms or more on each path", NetworkFaults.slow());
        add("thin-network", "64 KiB/s on each path", NetworkFaults.throttle());
        add("resets", "all connections break", NetworkFaults.reset());
        add("half-open", "the leader loses its connections to clients, which do not notice", NetworkFaults.halfOpen());
        add("lost-answers", "the answers of the leader to clients are lost", NetworkFaults.loseAnswers());
        add("client-cut", "clients are cut off from all nodes", NetworkFaults.cut(NetworkFaults::oneClientHost));
        add("client-pause", "SIGSTOP of clients", ClientFaults.pause());
        add("client-kill", "kill -9 of clients, some of which wait for locks", ClientFaults.kill());
        add(CLOCKS, "all wall clocks are set up to an hour wrong (needs faketime)", ClockFaults.jump());
        add(DISK + "slow", "the disk of the leader takes 400 ms for each sync", DiskFaults.slow());
        add(DISK + "failing", "the syncs of a disk fail", DiskFaults.fail());
        add(FULL_DISK, "the disk of all nodes is full (needs root)", DiskFaults.fill());
        add(DISK + "torn", "an incomplete record at the end of a log", DiskFaults.tear());
        add(DISK + "flipped", "a flipped byte in a log", DiskFaults.flip());
        add("members", "a member is added and removed", ClusterFaults.members());
        add("transfers", "leadership is transferred again and again", ClusterFaults.transfer());
        add("snapshots", "nodes take snapshots and purge the log again and again", ClusterFaults.snapshots());
        add("wiped-disk", "a node loses its disk", ProcessFaults.wipe());
        add(
                UPGRADE,
                "nodes are restarted one by one, from the feature level of the last release to the newest one",
                ClusterFaults.upgrade());
        add(DISK + "stall", "the disk of any node stalls for 1 to 30 s", DiskFaults.stall(), 1, 30);
        add(
                DISK + "stall-kill",
                "the disk of a follower stalls while other followers are killed, and then the leader",
                DiskFaults.stallAndKill(),
                8,
                12);
        add("peer-replies", "replies between nodes are lost, late or repeated", PeerFaults.disturbReplies());
        add(
                "snapshot-replies",
                "a node is sent a snapshot, and replies to its pieces are lost, late or repeated",
                PeerFaults.disturbSnapshot(),
                8,
                14);
        add(
                "silent-nodes",
                "connections between nodes stay open, but no data arrives on them",
                PeerFaults.silence(NetworkFaults::minority));
        add(
                "silent-clients",
                "present connections of clients stay open, but no data arrives on them; new ones work",
                ClientFaults.silence(),
                10,
                14);
        add(
                "idle-connections",
                "300 idle connections to each port of each follower, then kill -9 of the leader",
                PeerFaults.idleConnectionsThenKillLeader(),
                20,
                24);
        add(
                "late-messages",
                "copies of Raft requests of every type arrive after leader and members have changed",
                MessageFaults.deliverLate(),
                7,
                10);
        add(
                "crossed-nodes",
                "the leader is cut off, and the addresses of nodes lead it to other nodes (best with --nodes 5)",
                MessageFaults.crossNodes(),
                6,
                10);
        add(
                "crossed-clusters",
                "the leader is cut off, and the addresses of nodes lead it to a second cluster with the same name",
                MessageFaults.crossClusters(),
                6,
                10);
        add(
                RESTORE,
                "the cluster is restored from a backup while its clients run (only with --workload holders)",
                new RestoreFault(),
                1,
                2);
        add(
                PERMISSIONS,
                "permissions are on; all nodes are killed and return one by one, while clients without permission try",
                PermissionFaults.restartAll(),
                4,
                8);
        add(
                FULL_STORE,
                "the store is filled to its memory limit, and a node is killed and returns",
                StoreFaults.fill(),
                1,
                4);
        add(
                NEIGHBOUR,
                "one client uses two limits of a port at a time, beside quiet clients at all ports",
                NeighbourFaults.noise(),
                2,
                5);
        add(RESIZE, "the cluster shrinks to one node and grows by two, while clients read", ResizeFault::start, 1, 2);
        add(
                BLOCKED_PORT,
                "nodes reach the Raft ports of the others, but not their client ports",
                HostFaults.blockClientPort(),
                20,
                24);
        add(
                EXPIRED_CERTIFICATE,
                "the certificate of a node expires, in a second cluster with TLS",
                HostFaults.expireCertificate(),
                20,
                24);
        add(UNREAD_LOG, "nobody reads the output of the nodes, and the leader changes", HostFaults.stallLogs(), 20, 24);
        add(POWER + "one", "any node loses all that it has not synced (needs cc)", PowerFaults.fail(Victims.ANY));
        add(POWER + "all", "all nodes lose all that they have not synced (needs cc)", PowerFaults.fail(Victims.ALL));
        add(
                POWER + "early",
                "a node starts with an empty disk, and its power fails at one of its first syncs (needs cc)",
                PowerFaults.failEarly(),
                1,
                2);
        add(NARROW_LINK, "a follower misses 6 MiB of log, and returns behind 8 Mbit/s", NarrowLink.catchUp(), 1, 2);
        add(
                PERMISSIONS_BEHIND,
                "permissions are on; a follower misses the deletion of a principal, and returns behind 16 Mbit/s",
                PermissionFaults.deleteBehindFollower(),
                1,
                2);
        add("packet-loss", "2 % of the packets on each path are lost", NetworkFaults.losePackets());
        add(
                "vanished-host",
                "the host of a node vanishes without closing its connections, and returns",
                HostFaults.vanish(),
                4,
                12);
        add(
                PREFERRED_PARTITION,
                "a follower gets the highest priority, and is cut off from the other followers",
                SuccessorFaults.preferBehindPartition(),
                16,
                20);
        add(
                RESTART_TRANSFER,
                "leadership is transferred to a member that has just restarted, and still applies its log",
                SuccessorFaults.transferToRestarted(),
                1,
                2);
    }

    private Nemeses() {}

    private static void add(String name, String description, Nemesis nemesis) {
        add(name, description, nemesis, 1, 8);
    }

    private static void add(String name, String description, Nemesis nemesis, int minSeconds, int maxSeconds) {
        ALL.put(name, new Entry(description, nemesis, new Range(minSeconds * 1_000L, maxSeconds * 1_000L)));
    }

    /** {@return all names with their descriptions} */
    public static Map<String, String> descriptions() {
        Map<String, String> all = new LinkedHashMap<>();
        ALL.forEach((name, entry) -> all.put(name, entry.description()));
        return all;
    }

    /** {@return those of the names that are unknown} */
    public static List<String> unknown(Collection<String> names) {
        return names.stream().filter(name -> !ALL.containsKey(name)).toList();
    }

    /** {@return whether a nemesis needs a cluster with permissions, and checks them} */
    public static boolean checksPermissions(String name) {
        return name.equals(PERMISSIONS) || name.equals(PERMISSIONS_BEHIND);
    }

    /** {@return whether a nemesis checks that each undisturbed node continues to serve} */
    public static boolean checksEachNode(String name) {
        return name.equals(PREFERRED_PARTITION) || name.equals(RESTART_TRANSFER);
    }

    /** {@return whether clients must be served soon although the fault is still present} */
    public static boolean isServiceDue(String name) {
        return SERVICE_IS_DUE.contains(name);
    }

    static Range duration(String name) {
        return entry(name).duration();
    }

    static Nemesis of(String name) {
        return entry(name).nemesis();
    }

    private static Entry entry(String name) {
        return Optional.ofNullable(ALL.get(name)).orElseThrow();
    }
}
