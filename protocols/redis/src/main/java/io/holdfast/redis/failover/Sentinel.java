package io.holdfast.redis.failover;

import io.holdfast.port.PortCluster;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/** Answers like a Redis Sentinel that watches one master, and announces when that changes. Thread safe. */
public final class Sentinel {
    private static final String SWITCH_MASTER = "+switch-master";

    /** The channels to which clients of a Sentinel subscribe. Only the first gets messages. */
    private static final Set<String> CHANNELS = Set.of(
            SWITCH_MASTER, "+replica-reconf-done", "+slave-reconf-done", "+slave", "+sentinel", "+sdown", "-sdown");

    private final PortCluster cluster;
    private final String masterName;

    /** Until a client asks, the members need not be watched closely. */
    private volatile boolean isUsed;

    private Optional<Peer> announced = Optional.empty();

    public Sentinel(PortCluster cluster, String masterName) {
        this.cluster = cluster;
        this.masterName = masterName;
    }

    /** {@return whether only the node publishes to this channel} A client could otherwise misdirect all others. */
    public static boolean isOwnChannel(String channel) {
        return CHANNELS.contains(channel);
    }

    void use() {
        isUsed = true;
    }

    /**
     * Announces a new master. Must be called several times a second.
     *
     * @param publish sends a text to the subscribers of a channel
     */
    public synchronized void poll(BiConsumer<String, String> publish) {
        Optional<Peer> master = isUsed ? Peer.master(cluster) : Optional.empty();
        if (master.isEmpty()) {
            return;
        }
        Peer next = master.get();
        announced
                .filter(before -> !before.id().equals(next.id()))
                .ifPresent(before -> publish.accept(
                        SWITCH_MASTER,
                        masterName + " " + before.host() + " " + before.port() + " " + next.host() + " "
                                + next.port()));
        announced = master;
    }

    RedisReply run(String subcommand, List<String> words) {
        use();
        return switch (subcommand) {
            case "masters" -> new RedisReply.Array(describeMaster().stream().toList());
            case "myid" -> new RedisReply.Bulk(Peer.id(cluster, cluster.nodeId()));
            case "get-master-addr-by-name" ->
                Peer.master(cluster)
                        .filter(it -> name(subcommand, words).equals(masterName))
                        .<RedisReply>map(it -> RedisReply.strings(List.of(it.host(), Integer.toString(it.port()))))
                        .orElse(RedisReply.NULL_ARRAY);
            case "master", "replicas", "slaves", "sentinels", "ckquorum" -> {
                if (!name(subcommand, words).equals(masterName)) {
                    throw new CommandException("ERR No such master with that name; redis.master-name is " + masterName);
                }
                yield aboutMaster(subcommand);
            }
            default ->
                throw new CommandException("ERR Holdfast does not support SENTINEL " + words.get(1)
                        + "; the nodes manage the cluster themselves");
        };
    }

    private static String name(String subcommand, List<String> words) {
        if (words.size() != 3) {
            throw new CommandException("ERR wrong number of arguments for 'sentinel|" + subcommand + "' command");
        }
        return words.get(2);
    }

    private RedisReply aboutMaster(String subcommand) {
        return switch (subcommand) {
            case "master" -> describeMaster().orElse(RedisReply.NULL_ARRAY);
            case "sentinels" ->
                new RedisReply.Array(Peer.all(cluster).stream()
                        .filter(it -> !it.isThisNode())
                        .map(it -> describe(it, it.id(), it.isServing() ? "sentinel" : "s_down,sentinel,disconnected"))
                        .toList());
            case "ckquorum" ->
                cluster.isServing()
                        ? new RedisReply.Status("OK a majority of the nodes is available")
                        : new RedisReply.ErrorReply("NOQUORUM this node has no contact with a majority");
            // No replicas: clients would wait for them, and gain nothing, because the leader runs all commands.
            default -> new RedisReply.Array(List.of());
        };
    }

    /** If no node serves, it describes this one as down. Clients then ask the next Sentinel. */
    private Optional<RedisReply> describeMaster() {
        List<Peer> peers = Peer.all(cluster);
        return Peer.master(cluster)
                .or(() -> peers.stream().filter(Peer::isThisNode).findFirst())
                .map(it -> describe(
                        it,
                        masterName,
                        it.isServing() ? "master" : "s_down,o_down,master",
                        "role-reported",
                        "master",
                        "num-slaves",
                        "0",
                        "num-other-sentinels",
                        Integer.toString(peers.size() - 1),
                        "quorum",
                        Integer.toString(cluster.members().size() / 2 + 1)));
    }

    private static RedisReply describe(Peer peer, String name, String flags, String... more) {
        List<String> fields = new ArrayList<>(List.of("name", name, "ip", peer.host()));
        fields.addAll(List.of("port", Integer.toString(peer.port()), "runid", peer.id(), "flags", flags));
        fields.addAll(List.of(more));
        return new RedisReply.Mapping(RedisReply.strings(fields).items());
    }
}
