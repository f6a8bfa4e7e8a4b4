package io.holdfast.jepsen.network;

import io.holdfast.support.server.SystemCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Each host has a Linux network namespace with its own IP address on one bridge, and iptables drops packets. Needs
 * Linux and root.
 *
 * <p>On a path that is cut, a connection does not even open, and TCP itself sends lost data again, later and later.
 * This network can only cut paths; {@link ProxyNetwork} can do more.
 */
public final class NamespaceNetwork implements Network {
    private static final int CLIENT_PORT = 7_401;
    private static final int RAFT_PORT = 7_411;
    private static final int FIRST_HOST = 10;
    private static final Pattern DROPPED = Pattern.compile("(?m)^ *(\\d+) +\\d+ +DROP .* ([0-9.]+) +0\\.0\\.0\\.0/0");

    /** The start of all names. Names of network devices have at most 15 characters. */
    private final String prefix =
            "hf" + Integer.toString(ThreadLocalRandom.current().nextInt(0x1000, 0xffff), 16);

    private final String subnet = "10." + ThreadLocalRandom.current().nextInt(64, 128) + "."
            + ThreadLocalRandom.current().nextInt(256) + ".";

    /** The last part of the IP address of each host. */
    private final Map<String, Integer> numbers = new ConcurrentHashMap<>();

    private final AtomicInteger next = new AtomicInteger(FIRST_HOST);

    /** Creates the bridge. */
    public NamespaceNetwork() {
        ip("link", "add", prefix, "type", "bridge");
        ip("addr", "add", subnet + "1/24", "dev", prefix);
        ip("link", "set", prefix, "up");
    }

    /** {@return whether this process may create networks} */
    public static boolean isPossible() {
        return "root".equals(System.getProperty("user.name")) && Files.exists(Path.of("/usr/sbin/iptables"));
    }

    @Override
    public Site site(String node) {
        NetworkHost host = host(node);
        NodeAddress address =
                NodeAddress.of(node, address(node), CLIENT_PORT, RAFT_PORT, port -> CLIENT_PORT + port.portOffset());
        return new Site(host, address, address);
    }

    @Override
    public NetworkHost host(String name) {
        if (numbers.putIfAbsent(name, next.getAndIncrement()) == null) {
            connect(name);
        }
        return new NetworkHost(
                name,
                command -> Stream.concat(Stream.of("ip", "netns", "exec", namespace(name)), command.stream())
                        .toList(),
                pid -> {});
    }

    private void connect(String name) {
        String outside = prefix + "-" + numbers.get(name);
        ip("netns", "add", namespace(name));
        ip("link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", namespace(name));
        ip("link", "set", outside, "master", prefix, "up");
        inside(name, "ip", "addr", "add", address(name) + "/24", "dev", "eth0");
        inside(name, "ip", "link", "set", "eth0", "up");
        inside(name, "ip", "link", "set", "lo", "up");
    }

    private String namespace(String name) {
        return prefix + "-" + name;
    }

    private String address(String name) {
        return subnet + numbers.get(name);
    }

    @Override
    public void set(NetworkPath path, PathConditions conditions) {
        if (!conditions.delay().isZero() || conditions.bytesPerSecond() > 0 || conditions.lossPercent() > 0) {
            throw new UnsupportedOperationException("this network can only cut paths");
        }
        boolean isCut = rules(path.to()).contains(" " + address(path.from()) + " ");
        if (conditions.isCut() != isCut) {
            String change = conditions.isCut() ? "-A" : "-D";
            inside(path.to(), "iptables", "-w", change, "INPUT", "-s", address(path.from()), "-j", "DROP");
        }
    }

    private String rules(String host) {
        return inside(host, "iptables", "-w", "-L", "INPUT", "-v", "-x", "-n");
    }

    /** Counts only while the path is cut: the counter belongs to the rule. */
    @Override
    public long disturbed(NetworkPath path) {
        return DROPPED.matcher(rules(path.to()))
                .results()
                .filter(rule -> rule.group(2).equals(address(path.from())))
                .mapToLong(rule -> Long.parseLong(rule.group(1)))
                .findFirst()
                .orElse(0);
    }

    @Override
    public void clear() {
        numbers.keySet().forEach(host -> inside(host, "iptables", "-w", "-F", "INPUT"));
    }

    @Override
    public void close() {
        numbers.keySet().forEach(host -> ip("netns", "del", namespace(host)));
        ip("link", "del", prefix);
    }

    private String inside(String host, String... command) {
        return SystemCommand.run(Stream.concat(Stream.of("ip", "netns", "exec", namespace(host)), Stream.of(command))
                .toArray(String[]::new));
    }

    private static void ip(String... arguments) {
        String unused = SystemCommand.run(
                Stream.concat(Stream.of("ip"), Stream.of(arguments)).toArray(String[]::new));
    }
}
