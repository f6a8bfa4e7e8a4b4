package io.holdfast.cli.setup;

import static io.holdfast.cli.setup.RunningMembers.nodeOf;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Waits until a running node serves or depends on other hosts, and adds a new node to its cluster. */
final class StartWatch {
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration CATCH_UP = Duration.ofMinutes(5);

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
                    return serving(silent, unlisted(status));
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
                Optional<NodeReport> obstacle = status.leader().isPresent() ? addIfNew(client) : Optional.empty();
                if (obstacle.isPresent()) {
                    return obstacle.get();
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

    /** The members admit a new host when their file of tokens names its key. */
    private NodeReport withoutAccess() {
        return report(
                NodeReport.State.WAITING,
                config.node()
                        + " runs, but setup has no permission to check or add it. If this host is new, run 'holdfast setup' with the new files on the other hosts, and then again here. Otherwise run 'holdfast doctor' as an administrator.");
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

    private NodeReport serving(List<String> silent, Optional<ClusterStatus.Node> unlisted) {
        String start = config.node() + " serves. ";
        if (unlisted.isPresent()) {
            String id = unlisted.get().id();
            return report(
                    NodeReport.State.SERVING,
                    start + "Cluster " + config.cluster() + " has the member " + id
                            + ", which this file does not list. If you have removed its host, run 'holdfast cluster remove "
                            + id + "' on your own machine. Otherwise use a newer file.");
        }
        return report(
                NodeReport.State.SERVING,
                silent.isEmpty()
                        ? start + "Cluster " + config.cluster() + " is complete."
                        : start + "Cluster " + config.cluster() + " still lacks " + String.join(", ", silent) + ".");
    }

    /** {@return why this node must not be added yet; empty if it is a member now} */
    private Optional<NodeReport> addIfNew(HoldfastClient client) throws InterruptedException {
        List<String> members =
                client.admin().members().members().stream().map(MemberInfo::id).toList();
        if (members.contains(config.node())) {
            return Optional.empty();
        }
        // Beside a dead member, one more would raise the majority. An old file must not bring a removed host back.
        List<String> unknown = members.stream()
                .filter(id -> config.members().stream().noneMatch(it -> it.id().equals(id)))
                .toList();
        if (!unknown.isEmpty()) {
            return Optional.of(report(
                    NodeReport.State.FAILED,
                    config.node() + " runs, but was not added, because the cluster has the member " + unknown.getFirst()
                            + ", which this file does not list. If you have removed its host, run 'holdfast cluster remove "
                            + unknown.getFirst()
                            + "' on your own machine, and repeat setup. Otherwise use a newer file."));
        }
        MemberConfig self = config.self();
        var unused = client.admin()
                .addMember(
                        new MemberInfo(
                                self.id(), self.client().toString(), self.raft().toString()),
                        CATCH_UP);
        Printer.note("added " + self.id() + " to cluster " + config.cluster());
        return Optional.empty();
    }
}
