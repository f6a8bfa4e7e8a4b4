package io.holdfast.cli.doctor;

import com.google.common.net.HostAndPort;
import io.holdfast.cli.cluster.ApplicationEndpoints;
import io.holdfast.cli.output.ByteSize;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.NodeTrouble;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Checks a cluster: majority, nodes, disks, clocks, certificates, and locks that clients wait for. */
final class ClusterDoctor {
    private static final Set<String> DISK =
            Set.of("DISK_FULL", "DISK_NEARLY_FULL", "DISK_STALLED", "DISK_SLOW", "SNAPSHOT_FAILED");
    private static final Set<String> CERTIFICATE =
            Set.of("CERTIFICATE_EXPIRES", "CERTIFICATE_INVALID", "RAFT_PORT_OPEN");
    private static final Set<String> TOKENS = Set.of("TOKEN_EXPIRES", "ACCESS_SUSPENDED", "TOKEN_NOT_REVOKED");
    private static final String MEMBERS = "MEMBERS_DIFFER";
    private static final String NOT_FETCHED = "BACKUP_NOT_FETCHED";
    private static final String BACKUP = "BACKUP_OLD";

    /** The time between two readings of the clocks, which show whether all clocks run at the same rate. */
    private static final Duration BETWEEN_READINGS = Duration.ofSeconds(1);

    private static final Duration SLOW_ANSWER = Duration.ofSeconds(1);

    private final HoldfastClient client;
    private final String options;
    private final boolean isLocal;
    private final Optional<Instant> ownCertificateExpires;

    /**
     * Prepares to check a cluster.
     *
     * @param client a client of the cluster; the caller closes it
     * @param options the connection options for the commands that are shown, after a space, such as {@code --endpoints
     *     host:port}
     * @param isLocal whether 'holdfast up' has started the cluster on this machine
     * @param ownCertificateExpires when the certificate of this client expires, if it has one
     */
    ClusterDoctor(HoldfastClient client, String options, boolean isLocal, Optional<Instant> ownCertificateExpires) {
        this.client = client;
        this.options = options;
        this.isLocal = isLocal;
        this.ownCertificateExpires = ownCertificateExpires;
    }

    /** {@return the results of all checks, which take a second or two} */
    List<Finding> check(ClusterStatus status) throws InterruptedException {
        if (status.nodes().stream().noneMatch(Node::isReachable)) {
            return List.of(majority(status));
        }
        long firstReading = System.nanoTime();
        Finding locks = status.leader().isPresent()
                ? new LockCheck(client, options).check()
                : Finding.unknown("locks", "not known without a leader");
        List<Finding> programs = status.leader().isPresent() ? ProgramsCheck.check(client) : List.of();
        long left = BETWEEN_READINGS.toNanos() - (System.nanoTime() - firstReading);
        Thread.sleep(Duration.ofNanos(Math.max(0, left)));
        List<Finding> findings = new ArrayList<>(List.of(
                majority(status),
                nodes(status),
                disks(status),
                ClockCheck.check(status, client.admin().nodes()),
                certificates(status),
                locks));
        findings.addAll(programs);
        if (status.leader().isPresent()) {
            JobsCheck.check(client, options).ifPresent(findings::add);
        }
        Priorities.check(status).ifPresent(findings::add);
        slowNodes(status).ifPresent(findings::add);
        String program = ShellWords.program();
        ofAllNodes(
                        status,
                        "members",
                        Set.of(MEMBERS),
                        program + " cluster remove ID" + options + "  # if its host is gone")
                .ifPresent(findings::add);
        SharedNameCheck.check(System.getenv().getOrDefault(ApplicationEndpoints.VARIABLE, ""), status)
                .ifPresent(findings::add);
        ofAllNodes(status, "tokens", TOKENS, program + " auth list" + options).ifPresent(findings::add);
        ofAllNodes(
                        status,
                        "copies",
                        Set.of(NOT_FETCHED),
                        "run fetch-backup of 'holdfast init', or 'holdfast backup FILE', by cron on another machine")
                .ifPresent(findings::add);
        backups(status).ifPresent(findings::add);
        AccessCheck.check(client, status, options, isLocal).ifPresent(findings::add);
        SharesCheck.check(client, status, options).ifPresent(findings::add);
        return findings;
    }

    private Finding majority(ClusterStatus status) {
        String problem = ClusterProblems.majority(status);
        int all = ClusterProblems.members(status).size();
        if (problem.isEmpty()) {
            return Finding.ok(
                    "majority",
                    (all == 1 ? "the only node answers" : "all " + all + " nodes answer") + "; "
                            + status.leader().orElse("") + " is the leader, term " + status.term());
        }
        List<String> next = new ArrayList<>();
        List<Node> down = ClusterProblems.members(status).stream()
                .filter(node -> has(node, "CONNECTION_REFUSED"))
                .toList();
        if (isLocal && !down.isEmpty()) {
            next.add(ShellWords.program() + " up");
        } else {
            down.forEach(node -> next.add(
                    "on " + host(node) + ", start " + node.id() + ": holdfast server --config FILE, or its service"));
        }
        List<String> problems = new ArrayList<>(List.of(problem));
        ClusterProblems.members(status).stream()
                .filter(node -> !node.isReachable())
                .forEach(node -> addTroubles(status, node, problems));
        return Finding.of("majority", problems, next, "");
    }

    private static boolean has(Node node, String kind) {
        return node.health().troubles().stream()
                .anyMatch(trouble -> trouble.kind().equals(kind));
    }

    /** Checks the nodes that answer, and endpoints of no known member. {@link #majority} names the others. */
    private static Finding nodes(ClusterStatus status) {
        List<Node> answering = status.nodes().stream().filter(Node::isReachable).toList();
        List<String> problems = new ArrayList<>();
        answering.forEach(node -> addTroubles(status, node, problems));
        List<Node> members = ClusterProblems.members(status);
        status.nodes().stream()
                .filter(node -> !members.contains(node))
                .forEach(node -> addTroubles(status, node, problems));
        List<String> next = new ArrayList<>();
        for (Node node : answering) {
            if (has(node, "REQUESTS_FAIL") || has(node, "MEMBER_UNREACHABLE")) {
                next.add("on " + host(node) + ": check that " + node.id() + " reaches the client port of"
                        + " each member (firewall, DNS, certificates); see docs/operators/troubleshooting.md");
            }
            if (has(node, "LINK_SLOW")) {
                next.add("on " + host(node) + ": check bandwidth and packet loss to that member;"
                        + " see docs/operators/network.md");
            }
        }
        return Finding.of(
                "nodes",
                problems,
                next,
                answering.size() == status.nodes().size() ? "all nodes serve" : "all nodes that answer serve");
    }

    private static void addTroubles(ClusterStatus status, Node node, List<String> problems) {
        ClusterProblems.troubles(status, node).stream()
                .filter(trouble -> !DISK.contains(trouble.kind()) && !CERTIFICATE.contains(trouble.kind()))
                .filter(trouble -> !TOKENS.contains(trouble.kind())
                        && !Set.of(BACKUP, NOT_FETCHED, MEMBERS).contains(trouble.kind()))
                .forEach(trouble -> problems.add(node.id() + ": " + trouble.message()));
    }

    /** A slow node is no problem by itself, and this machine can be the cause too. */
    private static Optional<Finding> slowNodes(ClusterStatus status) {
        List<String> messages = new ArrayList<>();
        for (Node node : status.nodes()) {
            node.health()
                    .clock()
                    .map(clock -> clock.uncertainty().multipliedBy(2))
                    .filter(took -> took.compareTo(SLOW_ANSWER) > 0)
                    .ifPresent(took -> messages.add(node.id() + " runs, but needed " + Durations.text(took)
                            + " to answer: its host, this machine or the network is busy"));
        }
        return messages.isEmpty()
                ? Optional.empty()
                : Optional.of(new Finding("speed", Finding.State.NOTE, messages, List.of()));
    }

    private static Finding disks(ClusterStatus status) {
        List<String> problems = new ArrayList<>();
        List<String> next = new ArrayList<>();
        for (Node node : status.nodes()) {
            for (NodeTrouble trouble : node.health().troubles()) {
                if (DISK.contains(trouble.kind())) {
                    problems.add(node.id() + ": " + trouble.message());
                    next.add("on " + host(node) + ": df -h " + node.health().dataFolder());
                }
            }
        }
        OptionalLong least = status.nodes().stream()
                .flatMapToLong(node -> node.health().diskFreeBytes().stream())
                .min();
        return problems.isEmpty() && least.isEmpty()
                ? Finding.unknown("disks", "these nodes do not report it")
                : Finding.of(
                        "disks",
                        problems,
                        next,
                        "at least " + ByteSize.text(least.orElse(0)) + " free on each node"
                                + (status.nodes().stream()
                                                .allMatch(it -> it.health()
                                                        .diskFreeBytes()
                                                        .isPresent())
                                        ? ""
                                        : " that reports it"));
    }

    private Finding certificates(ClusterStatus status) {
        List<String> problems = new ArrayList<>();
        for (Node node : status.nodes()) {
            node.health().troubles().stream()
                    .filter(trouble -> CERTIFICATE.contains(trouble.kind()))
                    .forEach(trouble -> problems.add(node.id() + ": " + trouble.message()));
        }
        Instant soon = Instant.now().plus(Duration.ofDays(30));
        ownCertificateExpires
                .filter(expiry -> expiry.isBefore(soon))
                .ifPresent(expiry -> problems.add("the certificate of this client expires on " + expiry));
        Optional<Instant> first = status.nodes().stream()
                .flatMap(node -> node.health().certificateExpires().stream())
                .min(Instant::compareTo);
        if (problems.isEmpty()
                && status.nodes().stream()
                        .allMatch(node -> node.health().dataFolder().isEmpty())) {
            return Finding.unknown("certificates", "these nodes do not report it");
        }
        return Finding.of(
                "certificates",
                problems,
                List.of(
                        "see docs/operators/security.md#tls: 'holdfast init --renew' or 'holdfast certs --renew' renews certificates, and nodes use them without a restart"),
                first.map(expiry -> "the first one expires on " + expiry)
                        .orElse("none in use: connections are not encrypted"));
    }

    private static Optional<Finding> backups(ClusterStatus status) {
        List<String> problems = status.nodes().stream()
                .flatMap(node -> node.health().troubles().stream()
                        .filter(trouble -> trouble.kind().equals(BACKUP))
                        .map(trouble -> node.id() + ": " + trouble.message()))
                .toList();
        List<String> next = List.of("free or repair the disk of backup.folder; the node retries each minute");
        return problems.isEmpty() ? Optional.empty() : Optional.of(Finding.of("backups", problems, next, ""));
    }

    /**
     * {@return one finding with the problems of the given kinds; empty if there are none} These kinds concern the whole
     * cluster, so all nodes report the same messages, and each message is listed once.
     */
    private static Optional<Finding> ofAllNodes(ClusterStatus status, String check, Set<String> kinds, String next) {
        List<String> problems = status.nodes().stream()
                .flatMap(node -> node.health().troubles().stream())
                .filter(trouble -> kinds.contains(trouble.kind()))
                .map(NodeTrouble::message)
                .distinct()
                .toList();
        return problems.isEmpty() ? Optional.empty() : Optional.of(Finding.of(check, problems, List.of(next), ""));
    }

    private static String host(Node node) {
        return HostAndPort.fromString(node.endpoint()).getHost();
    }
}
