package io.holdfast.cli.cluster;

import io.holdfast.cli.doctor.ClusterProblems;
import io.holdfast.cli.doctor.Priorities;
import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast cluster}. */
@Command(
        name = "cluster",
        description = "Shows the cluster, and changes its members and its leader.",
        subcommands = {
            ClusterCommand.Status.class,
            MemberCommands.ListMembers.class,
            MemberCommands.Add.class,
            MemberCommands.Remove.class,
            MemberCommands.TransferLeader.class,
            LimitsCommand.class
        },
        footer = {"", "Examples:", "  holdfast cluster status", "  holdfast cluster members"})
public final class ClusterCommand {
    private static final List<String> HEADS =
            List.of("NODE", "ENDPOINT", "ROLE", "APPLIED INDEX", "DIGEST", "LEASES", "PRIORITY");

    /** {@code holdfast cluster status}. */
    @Command(
            name = "status",
            description = "Shows all nodes, the leader, and what is wrong.",
            footer = {
                "",
                "Nodes with the same applied index have the same digest; if not, report it. With more than 100,000"
                        + " leases or 64 MiB of data no digest is shown; 'backup' shows it.",
                "'holdfast doctor' shows more, and what to do.",
                "With -o json: cluster, clusterId, identity, epoch, leader, term, problems[], nodes[] (id, endpoint, role, reachable,"
                        + " appliedIndex, digest, leases, version, serving, troubles[] (kind, message), featureLevel,"
                        + " featureLevelKnown, priority). A node with a higher priority than the leader also has"
                        + " leadershipAttemptMs and leadershipObstacle.",
                "Exit code: 0 the cluster has a leader, 3 it has none. With --check also 1: it has a leader, but"
                        + " something needs attention.",
                "",
                "Examples:",
                "  holdfast cluster status",
                "  holdfast cluster status --check || ./alert.sh",
                "  holdfast cluster status -o json"
            })
    static final class Status extends ClientCommand {
        @Option(names = "--check", description = "Exit with 1 if anything needs attention, such as a lost node.")
        private boolean isChecking;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            ClusterStatus status = client.clusterStatus();
            print(json(status), text(status));
            if (status.leader().isEmpty()) {
                return ExitCode.UNAVAILABLE;
            }
            return isChecking && !ClusterProblems.of(status).isEmpty() ? ExitCode.NO : ExitCode.YES;
        }
    }

    static String text(ClusterStatus status) {
        String leader = status.leader()
                .map(id -> "leader " + id + ", term " + status.term())
                .orElse("no leader");
        int columns = Priorities.areUsed(status) ? HEADS.size() : HEADS.size() - 1;
        List<List<String>> rows = status.nodes().stream()
                .map(node -> List.of(
                        node.id(),
                        node.endpoint(),
                        role(node),
                        node.isReachable() ? Long.toString(node.appliedIndex()) : "",
                        node.digest(),
                        node.isReachable() ? Long.toString(node.leases()) : "",
                        node.priority().map(it -> Integer.toString(it.value())).orElse("")))
                .map(row -> row.subList(0, columns))
                .toList();
        StringBuilder text = new StringBuilder("cluster");
        text.append(status.cluster().isEmpty() ? "" : " " + status.cluster());
        text.append(": ").append(leader).append('\n').append(TextTable.of(HEADS.subList(0, columns), rows));
        text.append(status.clusterId().isEmpty() ? "" : "\ncluster id " + status.clusterId());
        text.append(
                status.clusterId().isEmpty() ? "" : "\nidentity " + status.identity() + ", epoch " + status.epoch());
        text.append(featureLevels(status.nodes()));
        Priorities.attempts(status).forEach(attempt -> text.append('\n').append(attempt));
        ClusterProblems.of(status).forEach(problem -> text.append('\n').append(problem));
        return text.toString();
    }

    private static String role(ClusterStatus.Node node) {
        if (!node.isReachable()) {
            return "unreachable";
        }
        return node.waiting().isEmpty() ? node.role() : "waiting";
    }

    /** {@return the nodes that support a higher feature level than the cluster uses; empty if there are none} */
    private static String featureLevels(List<ClusterStatus.Node> nodes) {
        List<ClusterStatus.Node> running =
                nodes.stream().filter(ClusterStatus.Node::isReachable).toList();
        int level = running.stream()
                .mapToInt(ClusterStatus.Node::featureLevel)
                .max()
                .orElse(0);
        List<String> newer = running.stream()
                .filter(it -> it.featureLevelKnown() > level)
                .map(it -> it.id() + " supports " + it.featureLevelKnown())
                .toList();
        return newer.isEmpty()
                ? ""
                : "\nfeature level " + level + "; " + String.join(", ", newer)
                        + ". The cluster raises it when all members run, support a higher one, and allow it.";
    }

    /** {@return the status of a cluster and its nodes, as scripts read it} */
    public static JsonObject json(ClusterStatus status) {
        return new JsonObject()
                .put("cluster", status.cluster())
                .put("leader", status.leader().orElse(""))
                .put("term", status.term())
                .put("problems", ClusterProblems.of(status))
                .put("nodes", status.nodes().stream().map(ClusterCommand::json).toList())
                .put("clusterId", status.clusterId())
                .put("identity", status.identity())
                .put("epoch", status.epoch());
    }

    private static JsonObject json(ClusterStatus.Node node) {
        JsonObject json = new JsonObject()
                .put("id", node.id())
                .put("endpoint", node.endpoint())
                .put("role", node.role())
                .put("reachable", node.isReachable())
                .put("appliedIndex", node.appliedIndex())
                .put("digest", node.digest())
                .put("leases", node.leases())
                .put("version", node.version())
                .put("waiting", node.waiting())
                .put("serving", node.health().isServing())
                .put(
                        "troubles",
                        node.health().troubles().stream()
                                .map(it ->
                                        new JsonObject().put("kind", it.kind()).put("message", it.message()))
                                .toList())
                .put("featureLevel", node.featureLevel())
                .put("featureLevelKnown", node.featureLevelKnown());
        node.priority().ifPresent(priority -> {
            json.put("priority", priority.value());
            priority.nextAttempt()
                    .ifPresent(time -> json.put("leadershipAttemptMs", time.toMillis())
                            .put("leadershipObstacle", priority.obstacle()));
        });
        return json;
    }
}
