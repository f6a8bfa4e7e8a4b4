package io.holdfast.cli.setup;

import static io.holdfast.cli.setup.RunningMembers.nodeOf;

import io.holdfast.cli.output.Durations;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Waits until a running node serves clients, or until it is clear that the node is waiting for other hosts. */
final class StartWatch {
    private static final Duration PAUSE = Duration.ofMillis(500);

    /** A node that has just started needs a moment to find the leader. */
    private static final int CHECKS_BEFORE_WAITING = 4;

    private final ServerConfig config;
    private String lastProblem = "it does not answer";

    StartWatch(ServerConfig config) {
        this.config = config;
    }

    NodeReport report(NodeReport.State state, String message) {
        return new NodeReport(config.node(), config.cluster(), state, message);
    }

    NodeReport await(Duration maxWait) throws IOException, InterruptedException {
        long start = System.nanoTime();
        int checksWithoutLeader = 0;
        do {
            // A client remembers the nodes that have failed, and here they are expected to appear.
            try (HoldfastClient client = new RunningMembers(config).client()) {
                ClusterStatus status = client.clusterStatus(false);
                if (nodeOf(status, config.self())
                        .filter(RunningMembers::deniesAccess)
                        .isPresent()) {
                    return withoutAccess();
                }
                Optional<ClusterStatus.Node> own =
                        nodeOf(status, config.self()).filter(ClusterStatus.Node::isReachable);
                List<String> silent = silent(status);
                if (own.filter(it -> it.health().isServing()).isPresent()) {
                    return serving(silent);
                }
                own.ifPresent(it ->
                        lastProblem = it.waiting().isEmpty() ? "it has no leader, or has not caught up" : it.waiting());
                checksWithoutLeader = status.leader().isEmpty() ? checksWithoutLeader + 1 : 0;
                boolean isWaiting = own.isPresent() && checksWithoutLeader >= CHECKS_BEFORE_WAITING;
                if (isWaiting && status.nodes().stream().anyMatch(RunningMembers::deniesAccess)) {
                    return withoutAccess();
                }
                Optional<ClusterStatus.Node> unlisted = unlisted(status).filter(it -> !it.isReachable());
                if (isWaiting && unlisted.isPresent()) {
                    return report(
                            NodeReport.State.WAITING,
                            config.node() + " runs, but a node still waits for "
                                    + unlisted.get().endpoint()
                                    + ", which this file does not list. If the cluster has never served, run 'holdfast"
                                    + " setup' on all hosts, and restart the nodes that began with an earlier file."
                                    + " Otherwise run 'holdfast doctor'.");
                }
                if (isWaiting && !silent.isEmpty()) {
                    return report(
                            NodeReport.State.WAITING,
                            config.node() + " runs, and waits for " + String.join(", ", silent)
                                    + ". Run 'holdfast setup' there."
                                    + " If you have, check the firewalls, and run 'holdfast doctor'.");
                }
            } catch (HoldfastException.Denied e) {
                return withoutAccess();
            } catch (HoldfastException e) {
                lastProblem = String.valueOf(e.getMessage());
            }
            Thread.sleep(PAUSE);
        } while (Duration.ofNanos(System.nanoTime() - start).compareTo(maxWait) < 0);
        return report(
                NodeReport.State.FAILED,
                config.node() + " does not serve after " + Durations.text(maxWait) + ": " + lastProblem
                        + "\nRun 'holdfast doctor' on your own machine.");
    }

    /**
     * Returns the report for a node whose state this command has no permission to read. That is expected on a new host:
     * the members accept its certificate only after {@code holdfast init --add} has invited its key.
     */
    private NodeReport withoutAccess() {
        return report(
                NodeReport.State.WAITING,
                config.node()
                        + " runs, but setup has no permission to check it. If this host is new, run 'holdfast init --add "
                        + config.self().client().host()
                        + "' on your own machine. Otherwise run 'holdfast doctor' as an administrator.");
    }

    /** {@return the other hosts that do not answer} */
    private List<String> silent(ClusterStatus status) {
        return config.members().stream()
                .filter(it -> !it.equals(config.self())
                        && nodeOf(status, it)
                                .filter(ClusterStatus.Node::isReachable)
                                .isEmpty())
                .map(it -> it.client().host())
                .toList();
    }

    /** {@return a member that the nodes name, and the configuration does not} */
    private Optional<ClusterStatus.Node> unlisted(ClusterStatus status) {
        return status.nodes().stream()
                .filter(node -> config.members().stream()
                        .noneMatch(it -> it.id().equals(node.id())
                                || it.client().toString().equals(node.endpoint())))
                .findFirst();
    }

    private NodeReport serving(List<String> silent) {
        String start = config.node() + " serves. ";
        return report(
                NodeReport.State.SERVING,
                silent.isEmpty()
                        ? start + "Cluster " + config.cluster() + " is complete."
                        : start + "Cluster " + config.cluster() + " still lacks " + String.join(", ", silent) + ".");
    }
}
