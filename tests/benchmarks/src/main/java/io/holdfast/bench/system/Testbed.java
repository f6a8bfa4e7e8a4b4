package io.holdfast.bench.system;

import io.holdfast.client.HoldfastClient;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Lock services that run at the same time, each from its first use. All clients of Holdfast share one cluster. Thread
 * safe.
 */
public final class Testbed implements AutoCloseable {
    private final Path folder;
    private final Holdfast cluster;
    private final Map<SystemType, LockSystem> started = new LinkedHashMap<>();

    /** Prepares the nodes of a choice of Holdfast, with a folder for the data of all lock services. */
    public Testbed(SystemChoice holdfast, Path folder) {
        this.folder = folder;
        this.cluster = new Holdfast(folder.resolve("holdfast"), holdfast.launcher(), holdfast.settings());
    }

    private LockSystem create(SystemType type) {
        return SystemChoice.of(type).in(folder.resolve(type.id()), cluster);
    }

    /** {@return the program that has to be installed for a lock service; empty if nothing is missing} */
    public Optional<String> missing(SystemType type) {
        return create(type).missing();
    }

    /** {@return a lock service, which now runs} */
    public synchronized LockSystem get(SystemType type) throws Exception {
        LockSystem system = started.get(type);
        if (system == null) {
            system = create(type);
            Optional<String> missing = system.missing();
            if (missing.isPresent()) {
                throw new IllegalStateException("it needs " + missing.get());
            }
            started.put(type, system);
            system.start();
        }
        return system;
    }

    /** {@return the Java client of Holdfast, whose nodes now run} */
    public HoldfastClient client() throws Exception {
        var _ = get(SystemType.HOLDFAST);
        return cluster.client();
    }

    /** {@return the variables that lead programs to Holdfast or to etcd, with the leader as the last endpoint} */
    public Map<String, String> environment(SystemType type) throws Exception {
        if (get(type) instanceof Etcd etcd) {
            String leader = etcd.leader();
            String endpoints = etcd.endpoints().stream()
                    .sorted(Comparator.comparing(leader::equals))
                    .map(it -> it.replace("http://", ""))
                    .collect(Collectors.joining(","));
            return Map.of("ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", endpoints);
        }
        return Map.of(
                "HOLDFAST_BUILD", "never",
                "HOLDFAST_ENDPOINTS", endpoints(Holdfast.Port.CLIENT),
                "HOLDFAST_HTTP_ENDPOINTS", endpoints(Holdfast.Port.HTTP));
    }

    private String endpoints(Holdfast.Port port) {
        InetSocketAddress leader = cluster.leader(port);
        return cluster.all(port).stream()
                .sorted(Comparator.comparing(leader::equals))
                .map(it -> it.getHostString() + ":" + it.getPort())
                .collect(Collectors.joining(","));
    }

    @Override
    public synchronized void close() {
        List<LockSystem> all = new ArrayList<>(started.values());
        started.clear();
        all.reversed().forEach(LockSystem::stopOrWarn);
    }
}
