package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.process.NodeProcess;
import java.util.List;
import java.util.Random;

/** The nodes that a fault affects. */
enum Victims {
    LEADER,
    ANY,
    MAJORITY,
    ALL;

    /** {@return the nodes that are running} */
    List<NodeProcess> among(FaultTargets targets, Random random) {
        List<NodeProcess> running = targets.running(random);
        int majority = targets.cluster().nodes().size() / 2 + 1;
        return switch (this) {
            case LEADER ->
                targets.cluster()
                        .presentLeader()
                        .map(List::of)
                        .orElse(running.stream().limit(1).toList());
            case ANY -> running.stream().limit(1).toList();
            case MAJORITY -> running.stream().limit(majority).toList();
            case ALL -> running;
        };
    }
}
