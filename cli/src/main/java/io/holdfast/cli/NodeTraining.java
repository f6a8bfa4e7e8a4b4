package io.holdfast.cli;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.training.TrainingClient;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs temporary nodes, while the JVM records which classes a node uses and which methods it runs most. The nodes first
 * serve the {@link CommandTraining}, then a load at each port, and are then restarted.
 */
final class NodeTraining {
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private static final String SECURE = "secure";

    /** The callers in each phase. Entries with one command and with many take different paths. */
    private static final List<Integer> CALLERS = List.of(128, 1, 16, 128);

    private static final int NAMES = 2_000;

    /** The other ports of a node, by their names under {@code bind}. */
    private static final List<String> PROTOCOLS = Stream.concat(
                    Stream.of("http"), ProtocolPorts.ALL.stream().map(ProtocolPort::name))
            .toList();

    /** The callers at each of these ports on each node. */
    private static final int CALLERS_PER_PORT = 4;

    /** The ports that follow each phase of {@link #CALLERS}, and how many locks the callers of a protocol share. */
    private record PortPhase(List<String> protocols, int names) {}

    /** The ports of etcd and ZooKeeper have the most code, and other paths for a lock with waiters. */
    private static final List<PortPhase> PORT_PHASES = List.of(
            new PortPhase(PROTOCOLS, 64),
            new PortPhase(List.of("zookeeper"), 1),
            new PortPhase(List.of("etcd"), 1),
            new PortPhase(List.of("etcd", "zookeeper", "http"), 64));

    private record OtherPort(String node, String protocol, HostPort address) {}

    private NodeTraining() {}

    /**
     * Runs the nodes, and exits with 0 if all steps have succeeded. The load starts when stdin is closed. That also
     * happens if the parent process is killed, so this process then finishes instead of waiting forever.
     *
     * @param arguments the folder that {@link #prepare} has filled; the seconds of each phase of load. With 0, each
     *     caller takes one lock
     */
    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        Duration phase = Duration.ofSeconds(Long.parseLong(arguments[1]));
        List<Path> files =
                NODES.stream().map(id -> folder.resolve(id + ".yaml")).toList();
        List<MemberConfig> members = ConfigFile.load(files.getFirst()).members();
        List<OtherPort> ports = new ArrayList<>();
        for (Path file : files) {
            ServerConfig config = ConfigFile.load(file);
            ports.add(new OtherPort(
                    config.node(), "http", config.get(ConfigKeys.BIND_HTTP).orElseThrow()));
            for (ProtocolPort port : ProtocolPorts.ALL) {
                ports.add(new OtherPort(
                        config.node(),
                        port.name(),
                        config.get(ConfigKeys.bind(port)).orElseThrow()));
            }
        }
        Path secure = folder.resolve(SECURE + ".yaml");
        int code = Main.run("server", "--check", "--config", secure.toString());
        code += TrainingNodes.run(
                Stream.concat(files.stream(), Stream.of(secure)).toList(), () -> {
                    var _ = System.in.readAllBytes();
                    use(members, ports, phase);
                });
        // A restart reads a snapshot and a log.
        code += TrainingNodes.run(files, () -> {
            try (HoldfastClient client = connect(members)) {
                lockUntil(client, System.nanoTime());
            }
        });
        System.exit(code);
    }

    /**
     * The endpoints of the training nodes: {@code plain} lists the three nodes without TLS, separated by commas, and
     * {@code secure} is the single node with TLS.
     */
    record Endpoints(String plain, String secure) {}

    /** Writes the configurations and the certificates of the nodes, and an access token. */
    static Endpoints prepare(Path folder) throws IOException {
        List<MemberConfig> members = NODES.stream().map(TrainingNodes::member).toList();
        List<OtherPort> ports = NODES.stream()
                .flatMap(id -> PROTOCOLS.stream().map(it -> new OtherPort(id, it, TrainingNodes.freeAddress())))
                .toList();
        for (String id : NODES) {
            Files.writeString(folder.resolve(id + ".yaml"), configuration(id, members, ports));
        }
        MemberConfig secure = TrainingNodes.member(SECURE);
        CertificateFiles.make(folder, List.of("node"), Map.of("node", List.of(TrainingNodes.HOST)));
        Files.writeString(folder.resolve("token"), "training-token-0123456789");
        Files.writeString(
                folder.resolve(SECURE + ".yaml"),
                ConfigText.of(SECURE, SECURE, Path.of(SECURE), List.of(secure))
                        + "tls: {certificate: node.pem, key: node.key, ca: ca.pem, client-ca: ca.pem}\n");
        return new Endpoints(
                members.stream().map(it -> it.client().toString()).collect(Collectors.joining(",")),
                secure.client().toString());
    }

    private static HoldfastClient connect(List<MemberConfig> members) {
        return HoldfastClient.builder()
                .endpoints(members.stream().map(it -> it.client().toString()).toList())
                .timeout(Duration.ofMinutes(2))
                .build();
    }

    private static String configuration(String id, List<MemberConfig> members, List<OtherPort> ports) {
        return ConfigText.of("training", id, Path.of(id), members)
                + ports.stream()
                        .filter(it -> it.node().equals(id))
                        .map(it -> "  " + it.protocol() + ": '" + it.address() + "'\n")
                        .collect(Collectors.joining("", "bind:\n", ""));
    }

    /** Acquires and releases locks at all ports, with another leader in each phase. */
    private static void use(List<MemberConfig> members, List<OtherPort> ports, Duration phase) throws Exception {
        try (HoldfastClient client = connect(members);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            lockUntil(client, System.nanoTime());
            for (int i = 0; i < CALLERS.size(); i++) {
                long endNanos = System.nanoTime() + phase.toNanos();
                Callable<Boolean> caller = () -> lockUntil(client, endNanos);
                for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(CALLERS.get(i), caller))) {
                    var unused = done.get();
                }
                PortPhase other = PORT_PHASES.get(i);
                useOtherPorts(ports, other, phase, threads);
                if (phase.isZero()) {
                    return; // the first phase has used all classes
                }
                var unused = client.admin().transferLeadership(Optional.empty());
            }
        }
    }

    /** A caller ends at its first failure, which a busy machine can cause. One caller of each protocol must succeed. */
    private static void useOtherPorts(List<OtherPort> ports, PortPhase phase, Duration time, ExecutorService threads)
            throws InterruptedException {
        long endNanos = System.nanoTime() + time.toNanos();
        Set<String> missing = new ConcurrentSkipListSet<>(phase.protocols());
        List<Callable<Boolean>> callers = new ArrayList<>();
        for (OtherPort port : ports) {
            if (phase.protocols().contains(port.protocol())) {
                callers.addAll(
                        Collections.nCopies(CALLERS_PER_PORT, () -> lockUntil(port, phase.names(), endNanos, missing)));
            }
        }
        List<Future<Boolean>> results = threads.invokeAll(callers);
        if (!missing.isEmpty()) {
            IllegalStateException failure = new IllegalStateException("no lock was acquired at the ports " + missing);
            results.stream()
                    .filter(it -> it.state() == Future.State.FAILED)
                    .forEach(it -> failure.addSuppressed(it.exceptionNow()));
            throw failure;
        }
    }

    private static boolean lockUntil(OtherPort port, int names, long endNanos, Set<String> missing) throws IOException {
        try (TrainingClient client =
                TrainingClient.connect(port.protocol(), port.address().port())) {
            do {
                client.lockAndUnlock(
                        port.protocol() + "-" + ThreadLocalRandom.current().nextInt(names));
                missing.remove(port.protocol());
            } while (System.nanoTime() - endNanos < 0);
        }
        return true;
    }

    private static boolean lockUntil(HoldfastClient client, long endNanos) throws InterruptedException {
        do {
            // Some callers have to wait for each other.
            String name = "training/" + ThreadLocalRandom.current().nextInt(NAMES);
            if (client.acquire(LockRequest.of(name).withMaxWait(Duration.ofSeconds(30)))
                    instanceof Acquisition.Granted granted) {
                client.release(granted.grant());
            }
        } while (System.nanoTime() - endNanos < 0);
        return true;
    }
}
