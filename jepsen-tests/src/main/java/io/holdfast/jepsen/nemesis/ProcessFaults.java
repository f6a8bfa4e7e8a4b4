package io.holdfast.jepsen.nemesis;

import static java.util.stream.Collectors.joining;

import io.holdfast.jepsen.process.NodeProcess;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Nodes that are killed, paused, or lose their data. */
final class ProcessFaults {
    private ProcessFaults() {}

    /** SIGKILL. The nodes start again at the end. */
    static Nemesis kill(Victims victims) {
        return (targets, random) -> kill(targets, victims.among(targets, random));
    }

    /**
     * SIGKILL of the leader. Waits for a leader, and until killed nodes have followed one, so that a majority stays
     * alive.
     */
    static Nemesis killLeader() {
        return new Nemesis() {
            @Override
            public Fault start(FaultTargets targets, Random random) {
                return kill(targets, List.of(targets.cluster().leader()));
            }

            @Override
            public Optional<Fault> tryStart(FaultTargets targets, Random random) {
                return targets.cluster().nodes().stream().allMatch(NodeProcess::hasJoined)
                        ? targets.cluster().presentLeader().map(leader -> kill(targets, List.of(leader)))
                        : Optional.empty();
            }
        };
    }

    private static Fault kill(FaultTargets targets, List<NodeProcess> chosen) {
        chosen.forEach(NodeProcess::kill);
        return new Fault("killed " + names(chosen), () -> {
                    targets.cluster().nodes().stream() // without a member that was removed meanwhile
                            .filter(node -> chosen.contains(node) && !node.isAlive())
                            .forEach(NodeProcess::start);
                    return effect(chosen, "down");
                })
                .withAbsentNodes(ids(chosen));
    }

    /** SIGSTOP. The nodes continue at the end. */
    static Nemesis pause(Victims victims) {
        return (targets, random) -> {
            List<NodeProcess> chosen = victims.among(targets, random);
            chosen.forEach(NodeProcess::pause);
            return new Fault("paused " + names(chosen), () -> {
                        chosen.stream().filter(NodeProcess::isPaused).forEach(NodeProcess::resume);
                        return effect(chosen, "paused");
                    })
                    .withAbsentNodes(ids(chosen));
        };
    }

    /** Each node is killed, and returns before the next one is killed. */
    static Nemesis killEachInTurn() {
        return (targets, random) -> {
            List<NodeProcess> all = targets.running(random);
            for (NodeProcess node : all) {
                node.kill();
                targets.heal();
            }
            return new Fault("killed " + names(all) + " in turn", () -> effect(all, "killed"));
        };
    }

    /** A node loses its data and gets it from the others. */
    static Nemesis wipe() {
        return (targets, random) -> {
            targets.heal(); // if several nodes lost their data, a majority could lose it
            NodeProcess victim = targets.running(random).getFirst();
            victim.kill();
            victim.wipe();
            victim.start();
            return new Fault("wiped the disk of " + victim.id(), () -> {
                targets.heal();
                return victim.logTail(2_000).contains("has no data: it asks") ? "it asked the others for all data" : "";
            });
        };
    }

    /** {@return what happened to the victims; empty if there were none} */
    static String effect(List<NodeProcess> victims, String state) {
        return victims.isEmpty() ? "" : victims.size() + " nodes were " + state;
    }

    private static List<String> ids(List<NodeProcess> nodes) {
        return nodes.stream().map(NodeProcess::id).toList();
    }

    static String names(List<NodeProcess> nodes) {
        return nodes.isEmpty()
                ? "no node, because none was running"
                : nodes.stream().map(NodeProcess::id).sorted().collect(joining(", "));
    }
}
