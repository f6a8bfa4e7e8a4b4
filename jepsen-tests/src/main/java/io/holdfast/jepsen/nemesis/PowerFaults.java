package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.PowerSupply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Nodes that lose everything that they have not synced. Each must keep its log, and start again by itself. */
final class PowerFaults {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** A node with an empty disk needs fewer syncs to become a member. */
    private static final int FIRST_SYNCS = 80;

    private PowerFaults() {}

    /** The power of running nodes fails. */
    static Nemesis fail(Victims victims) {
        return (targets, random) -> {
            List<NodeProcess> chosen = victims.among(targets, random);
            List<NodeProcess> withLog =
                    chosen.stream().filter(PowerFaults::hasConfirmedEntries).toList();
            return cutPower(targets, "the power of " + ProcessFaults.names(chosen) + " failed", chosen, withLog);
        };
    }

    /** A node starts with an empty disk, and its power fails at one of its first syncs. */
    static Nemesis failEarly() {
        return (targets, random) -> {
            targets.heal(); // if several nodes lost their data, a majority could lose it
            if (targets.cluster().nodes().size() < 3) {
                return Fault.none("emptied no disk, because fewer than three nodes cannot replace a disk");
            }
            NodeProcess victim = targets.running(random).getFirst();
            int syncs = random.nextInt(FIRST_SYNCS);
            victim.kill();
            PowerSupply.restore(victim.folder());
            victim.wipe();
            PowerSupply.lastFor(victim.folder(), syncs);
            victim.start();
            Awaitility.await(syncs + " syncs of " + victim.id())
                    .atMost(TIMEOUT)
                    .until(() -> PowerSupply.isOff(victim.folder()));
            return cutPower(
                    targets,
                    victim.id() + " started with an empty disk, and its power failed after " + syncs + " syncs",
                    List.of(victim),
                    List.of());
        };
    }

    private static boolean hasConfirmedEntries(NodeProcess node) {
        return node.status()
                .filter(status -> status.getWaiting().isEmpty() && status.getAppliedIndex() > 1)
                .isPresent();
    }

    private static Fault cutPower(
            FaultTargets targets, String what, List<NodeProcess> nodes, List<NodeProcess> withLog) {
        nodes.forEach(NodeProcess::kill);
        nodes.forEach(node -> PowerSupply.restore(node.folder()));
        List<String> violations = new ArrayList<>();
        withLog.stream()
                .filter(node -> !hasLog(node))
                .forEach(node -> violations.add(node.id() + " had neither log nor snapshot after " + what));
        return new Fault(
                what,
                () -> {
                    List<NodeProcess> down = targets.cluster().nodes().stream()
                            .filter(node -> nodes.contains(node) && !node.isAlive())
                            .toList();
                    down.forEach(NodeProcess::start);
                    down.forEach(node -> requireStart(node, violations));
                    return ProcessFaults.effect(nodes, "left with what they had synced");
                },
                violations);
    }

    private static boolean hasLog(NodeProcess node) {
        try (Stream<Path> files = Files.walk(node.data())) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .anyMatch(name -> name.startsWith("log_") || name.startsWith("snapshot."));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The operator lets a node that refuses its files join again, so that the run can continue. */
    private static void requireStart(NodeProcess node, List<String> violations) {
        Awaitility.await(node.id() + " answers or ends")
                .atMost(TIMEOUT)
                .until(() -> !node.isAlive() || node.status().isPresent());
        if (!node.isAlive()) {
            violations.add(node.id() + " did not start after a power failure: " + node.logTail(1));
            node.startWith("--rejoin");
        }
    }
}
