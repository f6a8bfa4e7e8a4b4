package io.holdfast.redis.failover;

import io.holdfast.port.PortCluster;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Answers like a Redis Cluster with one shard: one node has all slots, and the others are its replicas. Each node can
 * run each command, so these answers only let a cluster client find another node when its own fails.
 */
final class OneShard {
    private static final int SLOTS = 16_384;
    private static final int CRC16_POLYNOMIAL = 0x1021;

    private OneShard() {}

    static RedisReply run(PortCluster cluster, String subcommand, List<String> words) {
        return switch (subcommand) {
            case "myid" -> new RedisReply.Bulk(Peer.id(cluster, cluster.nodeId()));
            case "info" -> new RedisReply.Bulk(info(cluster));
            case "slots" -> slots(masterFirst(cluster));
            case "shards" -> shards(masterFirst(cluster));
            case "nodes" -> new RedisReply.Bulk(nodes(masterFirst(cluster), cluster.term()));
            case "keyslot" -> {
                if (words.size() != 3) {
                    throw new CommandException("ERR wrong number of arguments for 'cluster|keyslot' command");
                }
                yield new RedisReply.Int(slot(words.get(2)));
            }
            default ->
                throw new CommandException("ERR Holdfast does not support CLUSTER " + words.get(1)
                        + "; the nodes manage the cluster themselves");
        };
    }

    private static List<Peer> masterFirst(PortCluster cluster) {
        Peer master = Peer.master(cluster).orElseThrow(() -> new CommandException("CLUSTERDOWN The cluster is down"));
        return Stream.concat(
                        Stream.of(master),
                        Peer.all(cluster).stream().filter(it -> !it.id().equals(master.id())))
                .toList();
    }

    private static String info(PortCluster cluster) {
        boolean isOk = Peer.master(cluster).isPresent();
        return String.join(
                "\r\n",
                "cluster_state:" + (isOk ? "ok" : "fail"),
                "cluster_slots_assigned:" + SLOTS,
                "cluster_slots_ok:" + (isOk ? SLOTS : 0),
                "cluster_slots_pfail:0",
                "cluster_slots_fail:" + (isOk ? 0 : SLOTS),
                "cluster_known_nodes:" + Peer.all(cluster).size(),
                "cluster_size:1",
                "cluster_current_epoch:" + cluster.term(),
                "cluster_my_epoch:" + cluster.term(),
                "");
    }

    private static RedisReply slots(List<Peer> peers) {
        List<RedisReply> range = new ArrayList<>(List.of(new RedisReply.Int(0), new RedisReply.Int(SLOTS - 1)));
        peers.stream()
                .filter(Peer::isServing)
                .forEach(it ->
                        range.add(array(text(it.host()), new RedisReply.Int(it.port()), text(it.id()), mapping())));
        return array(new RedisReply.Array(range));
    }

    private static RedisReply shards(List<Peer> peers) {
        List<RedisReply> nodes = new ArrayList<>();
        for (Peer peer : peers) {
            nodes.add(mapping(
                    text("id"), text(peer.id()),
                    text("port"), new RedisReply.Int(peer.port()),
                    text("ip"), text(peer.host()),
                    text("endpoint"), text(peer.host()),
                    text("role"), text(nodes.isEmpty() ? "master" : "replica"),
                    text("replication-offset"), new RedisReply.Int(0),
                    text("health"), text(peer.isServing() ? "online" : "failed")));
        }
        RedisReply slots = array(new RedisReply.Int(0), new RedisReply.Int(SLOTS - 1));
        return array(mapping(text("slots"), slots, text("nodes"), new RedisReply.Array(nodes)));
    }

    private static String nodes(List<Peer> peers, long epoch) {
        StringBuilder lines = new StringBuilder();
        for (Peer peer : peers) {
            boolean isMaster = lines.isEmpty();
            lines.append(String.join(
                    " ",
                    peer.id(),
                    peer.host() + ":" + peer.port() + "@0",
                    (peer.isThisNode() ? "myself," : "")
                            + (isMaster ? "master" : "slave")
                            + (peer.isServing() ? "" : ",fail"),
                    isMaster ? "-" : peers.getFirst().id(),
                    "0 0 " + epoch,
                    peer.isServing() ? "connected" : "disconnected"));
            lines.append(isMaster ? " 0-" + (SLOTS - 1) + "\n" : "\n");
        }
        return lines.toString();
    }

    /** {@return CRC-16/XMODEM of the key, or of its first part in braces if that is not empty, modulo the slots} */
    private static int slot(String key) {
        int open = key.indexOf('{');
        int close = open < 0 ? -1 : key.indexOf('}', open);
        String hashed = close > open + 1 ? key.substring(open + 1, close) : key;
        int crc = 0;
        for (int i = 0; i < hashed.length(); i++) {
            crc ^= hashed.charAt(i) << Byte.SIZE;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = (crc & 0x8000) == 0 ? crc << 1 : (crc << 1) ^ CRC16_POLYNOMIAL;
            }
        }
        return crc & (SLOTS - 1);
    }

    private static RedisReply text(String text) {
        return new RedisReply.Bulk(text);
    }

    private static RedisReply array(RedisReply... items) {
        return new RedisReply.Array(List.of(items));
    }

    private static RedisReply mapping(RedisReply... items) {
        return new RedisReply.Mapping(List.of(items));
    }
}
