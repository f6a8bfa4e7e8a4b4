package io.holdfast.server.node;

import io.holdfast.server.access.AccessPolicy;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.backup.BackupSchedule;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.MemberPorts;
import io.holdfast.server.health.RequestProbe;
import io.holdfast.server.health.StalledPorts;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.membership.MemberRecords;
import io.holdfast.server.output.ProcessOutput;
import io.holdfast.server.ports.PortListener;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.NodeRequests;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.tls.TlsProblems;
import io.holdfast.statemachine.ratis.RaftNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the problems that the parts of a node have found, lets {@link HealthRule} judge them, and logs those that no
 * part logs itself. One thread polls; any thread can ask.
 */
final class HealthMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);

    private final ServerConfig config;
    private final RaftNode raft;
    private final RaftConnector cluster;
    private final PortSecurity security;
    private final List<PortListener> otherPorts;
    private final FeatureLevelRaiser levels;
    private final BooleanSupplier isImportPending;
    private final Optional<BackupSchedule> backups;
    private final BooleanSupplier isStopping;
    private final BooleanSupplier isLeaving;
    private final RequestProbe probe;
    private final MemberPorts memberPorts;
    private final PeerTroubles peerTroubles;
    private final Optional<Trouble> openRaftPort;
    private final LockConflicts conflicts = new LockConflicts();
    private final StalledPorts stalledPorts = new StalledPorts(HealthRule.MAX_AGE, System::nanoTime);

    // Only for the thread that polls.
    private boolean wasHeapTooSmall;
    private boolean wasMemberUnreachable;
    private Optional<Trouble> lastTokenWarning = Optional.empty();
    private Optional<Trouble> lastTokenFileWarning = Optional.empty();
    private Optional<Trouble.Kind> loggedCause = Optional.empty();

    /**
     * Creates it for a node whose Raft has started.
     *
     * @param otherPorts the open ports; the node adds them later
     * @param path the way of a request to the leader
     */
    HealthMonitor(
            ServerConfig config,
            RaftNode raft,
            RaftConnector cluster,
            PortSecurity security,
            List<PortListener> otherPorts,
            NodeRequests path,
            FeatureLevelRaiser levels,
            BooleanSupplier isImportPending,
            Optional<BackupSchedule> backups,
            BooleanSupplier isStopping,
            BooleanSupplier isLeaving) {
        this.config = config;
        this.raft = raft;
        this.cluster = cluster;
        this.security = security;
        this.otherPorts = otherPorts;
        this.levels = levels;
        this.isImportPending = isImportPending;
        this.backups = backups;
        this.isStopping = isStopping;
        this.isLeaving = isLeaving;
        this.probe = new RequestProbe(path, HealthRule.MAX_AGE, System::nanoTime);
        this.memberPorts = new MemberPorts(path::connectTo, System::nanoTime);
        this.peerTroubles = new PeerTroubles(config);
        this.openRaftPort = TlsProblems.openRaftPort(config);
    }

    /** Watches each thread of a port. */
    void watch(String port, Iterable<? extends Executor> threads) {
        stalledPorts.watch(port, threads);
    }

    /** Runs the checks, and returns the health. Must be called about every 250 ms. */
    Health poll() {
        peerTroubles.reloadIfChanged();
        conflicts.update(cluster.conflicts());

        stalledPorts.poll();
        probe.poll(
                cluster.view().leader().isPresent() && levels.isServed() && !isStopping.getAsBoolean(), isUpToDate());
        memberPorts.poll(answeringFollowers());
        security.access().audit().poll();
        ProcessOutput.installed().ifPresent(ProcessOutput::poll);
        warnOfHeap();
        warnOfTokens();
        warnOfTokenFile();
        warnOfMembers();
        Health health = health();
        logReadiness(health);
        return health;
    }

    /** {@return the health at this moment} */
    Health health() {
        Cluster.View view = cluster.view();
        Instant now = Instant.now();
        return HealthRule.judge(
                config.node(),
                new HealthRule.Observation(
                        isStopping.getAsBoolean() || isLeaving.getAsBoolean(),
                        view,
                        raft.catchUp().ageMillis(),
                        raft.catchUp().progress(),
                        raft.catchUp().failure(),
                        security.certificates()
                                .flatMap(it -> it.notValidYet(now))
                                .or(this::waiting)
                                .or(probe::trouble),
                        config.data().toString(),
                        raft.disk(),
                        raft.snapshotFailure(),
                        security.certificates().map(NodeCertificates::expires),
                        security.certificates().map(NodeCertificates::lifetime).orElse(Duration.ZERO),
                        Stream.of(
                                        stalledPorts.trouble().stream(),
                                        memberPorts.trouble().stream(),
                                        raft.slowLinks().values().stream()
                                                .map(it -> new Trouble(Trouble.Kind.LINK_SLOW, it)),
                                        cluster.memory().troubles(StoreMemory.heapMib()).stream(),
                                        conflicts.trouble().stream(),
                                        encryptionProblems().stream(),
                                        expiringTokens().stream(),
                                        cluster.keyspaceFailures().troubles().stream(),
                                        peerTroubles.list(raft.wrongPeers(), invited(view)).stream(),
                                        recordTroubles(now),
                                        otherPorts.stream().flatMap(it -> it.notifier().trouble().stream()),
                                        backups.flatMap(BackupSchedule::trouble).stream(),
                                        security.access().audit().trouble().stream(),
                                        ProcessOutput.installed()
                                                .flatMap(it -> it.trouble(HealthRule.MAX_AGE))
                                                .stream())
                                .flatMap(Function.identity())
                                .toList(),
                        now));
    }

    /**
     * Returns the invited nodes that have not joined yet. Returns none while this node has not caught up, because its
     * records and its list of members can then be outdated.
     */
    private List<Cluster.Member> invited(Cluster.View view) {
        return isUpToDate() ? MemberRecords.invited(security.access().stored().cluster(), view.members()) : List.of();
    }

    private Stream<Trouble> recordTroubles(Instant now) {
        AccessPolicy policy = security.access().stored();
        Duration fetchLimit = backups.isPresent() ? config.get(ConfigKeys.BACKUP_FETCH_WITHIN) : Duration.ZERO;
        return Stream.of(
                        RecordTroubles.suspended(policy.suspended().size()),
                        RecordTroubles.notRevoked(security.access().tokensLeftInState()),
                        RecordTroubles.unreachable(security.access().unreachableIssuers()),
                        RecordTroubles.notFetched(policy.cluster(), fetchLimit, now))
                .flatMap(Optional::stream)
                .filter(_ -> isUpToDate());
    }

    private Optional<Trouble> waiting() {
        return isImportPending.getAsBoolean()
                ? Optional.of(new Trouble(Trouble.Kind.CATCHING_UP, "the cluster is importing access.tokens"))
                : levels.trouble();
    }

    /** {@return whether this node has lately caught up with the cluster} */
    boolean isUpToDate() {
        OptionalLong age = raft.catchUp().ageMillis();
        return age.isPresent() && age.getAsLong() <= HealthRule.MAX_AGE.toMillis();
    }

    /** {@return the priority of a member as the leader, as the configuration file has it now} */
    int priorityOf(String nodeId) {
        return peerTroubles.priorityOf(nodeId);
    }

    /**
     * {@return whether the ports of other protocols tell their clients that this node serves} Clients give up on such
     * an answer, so it turns false only if their commands really fail.
     */
    boolean canServePorts() {
        return !isStopping.getAsBoolean() && isUpToDate() && levels.isServed() && !probe.isFailing();
    }

    List<Trouble> encryptionProblems() {
        return Stream.concat(
                        openRaftPort.stream(), security.certificates().stream().flatMap(it -> it.problems().stream()))
                .toList();
    }

    private void logReadiness(Health health) {
        if (health.isServing()) {
            if (loggedCause.isPresent()) {
                LOG.info("This node is ready again");
            }
            loggedCause = Optional.empty();
            return;
        }
        health.troubles().stream()
                .filter(trouble -> breaksPath(trouble, health))
                .findFirst()
                .filter(cause -> !loggedCause.equals(Optional.of(cause.kind())))
                .ifPresent(cause -> {
                    LOG.warn("This node is not ready: {}", cause.message());
                    loggedCause = Optional.of(cause.kind());
                });
    }

    /** Raft and the disk have their own log lines. */
    private boolean breaksPath(Trouble trouble, Health health) {
        return switch (trouble.kind()) {
            case REQUESTS_FAIL, PORT_STALLED -> true;
            case WAITING -> waiting().equals(Optional.of(trouble));
            case CERTIFICATE_EXPIRES ->
                health.certificateExpires().filter(Instant.now()::isAfter).isPresent();
            case CERTIFICATE_INVALID ->
                security.certificates()
                        .flatMap(it -> it.notValidYet(Instant.now()))
                        .isPresent();
            default -> false;
        };
    }

    private Optional<Trouble> expiringTokens() {
        return HealthRule.tokens(security.access().nearTokenEnds(), Instant.now());
    }

    /** The message contains the number of days, so it is logged once a day. */
    private void warnOfTokens() {
        Optional<Trouble> warning = expiringTokens();
        if (warning.isPresent() && !warning.equals(lastTokenWarning)) {
            LOG.warn(
                    "Clients will soon be refused: {}; see 'holdfast auth list'",
                    warning.get().message());
        }
        lastTokenWarning = warning;
    }

    private void warnOfTokenFile() {
        Optional<Trouble> left =
                RecordTroubles.notRevoked(isUpToDate() ? security.access().tokensLeftInState() : 0);
        if (left.isPresent() && !left.equals(lastTokenFileWarning)) {
            LOG.warn("Check the access tokens: {}", left.get().message());
        }
        lastTokenFileWarning = left;
    }

    private Set<String> answeringFollowers() {
        return raft.silenceOfFollowers().entrySet().stream()
                .filter(it -> it.getValue() < HealthRule.MAX_AGE.toMillis())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private void warnOfMembers() {
        Optional<Trouble> unreachable = memberPorts.trouble();
        if (unreachable.isPresent() && !wasMemberUnreachable) {
            LOG.warn(
                    "Check the firewall and the certificates: {}",
                    unreachable.get().message());
        }
        wasMemberUnreachable = unreachable.isPresent();
    }

    private void warnOfHeap() {
        Optional<Trouble> tooSmall = cluster.memory().heapTooSmall(StoreMemory.heapMib());
        if (tooSmall.isPresent() && !wasHeapTooSmall) {
            LOG.warn("This node can run out of memory: {}", tooSmall.get().message());
        }
        wasHeapTooSmall = tooSmall.isPresent();
    }
}
