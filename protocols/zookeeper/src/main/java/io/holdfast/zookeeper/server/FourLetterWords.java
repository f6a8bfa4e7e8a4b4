package io.holdfast.zookeeper.server;

import io.holdfast.port.ListedClient;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortCluster;
import io.holdfast.port.PortContext;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;

/** Answers ZooKeeper's monitoring commands. They need no credentials, so all but {@code cons} show only numbers. */
final class FourLetterWords {
    /** The version of ZooKeeper whose protocol the port speaks. Clients choose features by it. */
    private static final String VERSION = "3.9.5-holdfast";

    /** The commands of ZooKeeper that this port does not have. */
    static final Set<String> UNSUPPORTED =
            Set.of("conf", "crst", "dirs", "dump", "gtmk", "hash", "srst", "stmk", "wchc", "wchp", "wchs");

    private FourLetterWords() {}

    static String answer(String word, PortContext node, int connections, int watches) {
        return switch (word) {
            case "ruok" -> "imok";
            case "envi" -> "Environment:\nzookeeper.version=" + VERSION + "\n";
            case "isro" -> node.cluster().isServing() ? "rw" : "null";
            case "srvr", "stat", "mntr" ->
                node.cluster().isServing()
                        ? figures(word, node, connections, watches)
                        : "This ZooKeeper instance is not currently serving requests\n";
            default -> word + " is not supported; use ruok, srvr, stat, mntr, cons, envi or isro\n";
        };
    }

    /** Answers {@code cons}, without the ids of sessions. */
    static String connections(PortClient client) {
        long now = System.currentTimeMillis();
        Optional<List<ListedClient>> clients;
        try {
            clients = client.listClients();
        } catch (RejectedExecutionException e) {
            return e.getMessage() + "\n";
        }
        return clients.map(all -> all.stream()
                        .map(it -> " /" + it.origin().address() + "[1](recved=" + it.requests() + ",est="
                                + (now - it.ageMillis()) + ",user="
                                + it.origin().principal() + ")\n")
                        .collect(Collectors.joining("", "", "\n")))
                .orElse("cons needs the permission read for all locks; use 'holdfast clients --protocol zookeeper'\n");
    }

    private static String figures(String word, PortContext node, int connections, int watches) {
        PortCluster cluster = node.cluster();
        String mode = cluster.leaderId().equals(Optional.of(cluster.nodeId())) ? "leader" : "follower";
        TreeKeyspace.Figures tree = node.readHere(keyspace -> ((TreeKeyspace) keyspace).figures());
        if (word.equals("mntr")) {
            return "zk_version\t" + VERSION
                    + "\nzk_server_state\t" + mode
                    + "\nzk_num_alive_connections\t" + connections
                    + "\nzk_global_sessions\t" + tree.sessions()
                    + "\nzk_znode_count\t" + tree.nodes()
                    + "\nzk_watch_count\t" + watches
                    + "\nzk_approximate_data_size\t" + tree.bytes()
                    + "\nholdfast_gate_count\t" + tree.gates()
                    + "\n";
        }
        return "Zookeeper version: " + VERSION
                + "\nConnections: " + connections
                + "\nZxid: 0x" + Long.toHexString(tree.zxid())
                + "\nMode: " + mode
                + "\nNode count: " + tree.nodes()
                + "\n";
    }
}
