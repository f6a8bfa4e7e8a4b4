package io.holdfast.bench.system;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/**
 * A lock service as the command line names it: {@code TYPE[@CHECKOUT][+KEY=VALUE]…}. Only Holdfast can have a checkout
 * and settings.
 *
 * @param name the text on the command line, which is also the name in the results
 * @param type the lock service and its client
 * @param launcher the {@code holdfast} command that starts the nodes
 * @param settings the lines to add to the configuration of each node
 */
public record SystemChoice(String name, SystemType type, Path launcher, String settings) {
    private static final Pattern SETTING = Pattern.compile("([a-z-]+)\\.([a-z-]+)=(.+)");

    /** {@return a lock service with the nodes of this checkout and the default configuration} */
    public static SystemChoice of(SystemType type) {
        return parse(type.id());
    }

    /** {@return the lock service that a word of the command line names} */
    public static SystemChoice parse(String name) {
        List<String> parts = List.of(name.split("\\+", -1));
        String[] first = parts.getFirst().split("@", 2);
        SystemType type = Stream.of(SystemType.values())
                .filter(it -> first[0].equalsIgnoreCase(it.id()) || first[0].equalsIgnoreCase(it.name()))
                .findFirst()
                .orElseThrow(() -> new TypeConversionException(
                        "'" + first[0] + "' is not a lock service; use one of " + List.of(SystemType.values())));
        if (!name.equals(first[0]) && type != SystemType.HOLDFAST && !type.isVariant()) {
            throw new TypeConversionException(
                    "'" + name + "' has a checkout or settings, which only holdfast and holdfast-… can have");
        }
        boolean isOtherCheckout = first.length > 1;
        Path launcher = Path.of(isOtherCheckout ? first[1] : System.getProperty("holdfast.home", ""), "holdfast")
                .toAbsolutePath();
        if (isOtherCheckout && !Files.isRegularFile(launcher)) {
            throw new TypeConversionException(launcher + " does not exist; name a checkout of Holdfast after the @");
        }
        return new SystemChoice(name, type, launcher, yaml(parts.subList(1, parts.size())));
    }

    private static String yaml(List<String> settings) {
        Map<String, String> groups = new TreeMap<>();
        for (String setting : settings) {
            Matcher parts = SETTING.matcher(setting);
            if (!parts.matches()) {
                throw new TypeConversionException(
                        "'" + setting + "' is not a setting; write GROUP.KEY=VALUE, such as snapshot.changes=50000");
            }
            groups.merge(parts.group(1), "  " + parts.group(2) + ": " + parts.group(3) + "\n", String::concat);
        }
        StringBuilder text = new StringBuilder();
        groups.forEach((group, lines) -> text.append(group).append(":\n").append(lines));
        return text.toString();
    }

    /**
     * {@return the lock service, which is not started yet}
     *
     * @param folder the folder for the data of all lock services
     */
    public LockSystem in(Path folder) {
        Path own = folder.resolve(name.replaceAll("[^\\w.-]", "_"));
        return in(own, new Holdfast(own, launcher, settings));
    }

    /** {@return the same in its own folder, or with these nodes if it is Holdfast without TLS} */
    LockSystem in(Path own, Holdfast cluster) {
        return switch (type) {
            case HOLDFAST -> cluster;
            case HOLDFAST_REDIS -> new HoldfastForRedis(cluster);
            case HOLDFAST_ETCD -> new HoldfastForEtcd(cluster);
            case HOLDFAST_ZOOKEEPER -> new HoldfastForZooKeeper(cluster);
            case HOLDFAST_HTTP -> new HoldfastForHttp(cluster);
            case HOLDFAST_TLS -> new HoldfastWithTls(own, launcher, settings);
            case ETCD -> new Etcd(own, /* usesTransactions= */ false);
            case ETCD_TXN -> new Etcd(own, /* usesTransactions= */ true);
            case ZOOKEEPER -> new ZooKeeper(own);
            case REDIS -> new Redis(own);
            case HAZELCAST -> new Hazelcast(own);
            case FLOOR -> new Floor(own);
        };
    }
}
