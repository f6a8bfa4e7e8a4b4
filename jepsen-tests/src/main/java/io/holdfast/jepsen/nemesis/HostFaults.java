package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.network.PortFilter;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Faults in the surroundings of nodes that leave Raft itself working: a firewall, a certificate, a log. */
final class HostFaults {
    /** After this time, nodes must have noticed a fault. */
    private static final Duration NOTICE = Duration.ofSeconds(15);

    /** A node reads its certificate again within two seconds, and must find it valid then. */
    private static final Duration LAST_VALIDITY = Duration.ofSeconds(5);

    /** Longer than the 180 days before its end in which a node reports a certificate of Holdfast's own authority. */
    private static final Duration RENEWED_VALIDITY = Duration.ofDays(365);

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

    private HostFaults() {}

    /** A firewall admits nodes only to the Raft ports of the others, so followers cannot forward requests. */
    static Nemesis blockClientPort() {
        return (targets, random) -> {
            PortFilter filter = random.nextBoolean() ? PortFilter.DROP : PortFilter.REJECT;
            List<NetworkPath> paths = NetworkFaults.allNodes(targets, random);
            long began = System.nanoTime();
            Fault fault = NetworkFaults.disturb(
                    targets,
                    (filter == PortFilter.DROP ? "dropped" : "rejected") + " connections to the client port:",
                    paths,
                    path -> targets.network().filterClientPort(path, filter),
                    path -> targets.network().filterClientPort(path, PortFilter.ACCEPT));
            return new Fault(fault.what(), () -> {
                if (!paths.isEmpty() && System.nanoTime() - began > NOTICE.toNanos()) {
                    targets.health().diagnoseFault(targets.cluster(), fault.what());
                }
                return fault.end().get();
            });
        };
    }

    /**
     * The certificate of a node expires while it runs, and is renewed at the end. The clients and proxies of the
     * harness do not use TLS, so this happens in a second cluster, which only the rules about health examine.
     */
    static Nemesis expireCertificate() {
        return (targets, random) -> {
            RealCluster secure = targets.cluster().startTwinWithTls();
            targets.health().watch(secure, "with TLS (" + secure.folder().getFileName() + "): ");
            boolean isLeader = random.nextBoolean() || secure.nodes().size() == 1;
            NodeProcess victim = isLeader ? secure.leader() : secure.followers().getFirst();
            Instant end = Instant.now().plus(LAST_VALIDITY);
            secure.renewCertificate(victim, end);
            while (Instant.now().isBefore(end)) {
                LockSupport.parkNanos(Duration.between(Instant.now(), end).toNanos());
            }
            String what = "the certificate of " + (isLeader ? "the leader " : "the follower ") + victim.id()
                    + " expired in a second cluster";
            return new Fault(what, () -> {
                try (secure) {
                    boolean wasRefused = refusesNewClients(victim);
                    targets.health().diagnoseFault(secure, what);
                    secure.renewCertificate(victim, Instant.now().plus(RENEWED_VALIDITY));
                    targets.health().diagnoseHealthy(secure);
                    return wasRefused ? "new clients could not connect" : "";
                }
            });
        };
    }

    private static boolean refusesNewClients(NodeProcess node) {
        try (var wire = node.connect()) {
            return wire.status().isEmpty();
        }
    }

    /**
     * The host of a node vanishes: nobody learns that its connections have ended, and new ones get no answer. At the
     * end it returns with a new process. Until then the old one is only paused, because the system would close its
     * sockets.
     */
    static Nemesis vanish() {
        return (targets, random) -> {
            List<NodeProcess> victims = (random.nextBoolean() ? Victims.LEADER : Victims.ANY).among(targets, random);
            List<String> ids = victims.stream().map(NodeProcess::id).toList();
            List<String> others = Stream.concat(targets.clientNames().stream(), targets.leaderFirst(random).stream())
                    .filter(name -> !ids.contains(name))
                    .toList();
            List<NetworkPath> paths = Network.between(ids, others);
            victims.forEach(NodeProcess::pause);
            Fault silence = NetworkFaults.disturb(
                    targets, "silenced", paths, targets.network()::silence, targets.network()::silence);
            return new Fault("the host of " + ProcessFaults.names(victims) + " vanished", () -> {
                        String effect = silence.end().get();
                        for (NodeProcess node : victims) {
                            if (node.isPaused()) { // otherwise another nemesis has repaired it
                                node.kill();
                                node.start();
                            }
                        }
                        return effect;
                    })
                    .withAbsentNodes(ids);
        };
    }

    /** Nobody reads the output of the nodes, and their pipes are full. Then the leader is killed or hands over. */
    static Nemesis stallLogs() {
        return (targets, random) -> {
            targets.heal();
            RealCluster cluster = targets.cluster();
            NodeProcess leader = cluster.leader();
            List<NodeProcess> nodes = cluster.nodes();
            nodes.forEach(node -> node.logPipe().stall(node.pid()));
            boolean isKilled = random.nextBoolean() && nodes.size() > 2;
            if (isKilled) {
                leader.kill();
            } else if (nodes.size() > 1) {
                handOver(targets, leader);
            }
            return new Fault(
                    "nobody read the logs, and the leader " + leader.id() + (isKilled ? " was killed" : " handed over"),
                    () -> {
                        long full = nodes.stream()
                                .filter(node -> node.logPipe().resume())
                                .count();
                        if (!leader.isAlive() && cluster.nodes().contains(leader)) {
                            leader.start();
                        }
                        return full == 0 ? "" : "the pipes of " + full + " nodes were full";
                    });
        };
    }

    /** Nodes that wait for their log may never complete the transfer; the rules report that. */
    private static void handOver(FaultTargets targets, NodeProcess leader) {
        long deadline = System.nanoTime() + TRANSFER_TIMEOUT.toNanos();
        Awaitility.await("a transfer of leadership")
                .forever()
                .until(() -> ClusterFaults.transferLeadership(targets)
                        || targets.cluster()
                                .presentLeader()
                                .filter(leader::equals)
                                .isEmpty()
                        || System.nanoTime() - deadline > 0);
    }
}
