package io.holdfast.server.node;

import com.google.common.base.Throwables;
import io.grpc.BindableService;
import io.holdfast.internal.v1.RememberedMembers;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.api.ApiServices;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.Identity;
import io.holdfast.server.api.convert.WatchEncoder;
import io.holdfast.server.backup.BackupFolder;
import io.holdfast.server.backup.BackupSchedule;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.grpc.GrpcPort;
import io.holdfast.server.grpc.GuardedServices;
import io.holdfast.server.health.Health;
import io.holdfast.server.http.HttpPort;
import io.holdfast.server.leadership.LeaderReturn;
import io.holdfast.server.leadership.Successors;
import io.holdfast.server.membership.AccessReporter;
import io.holdfast.server.membership.AccessReports;
import io.holdfast.server.membership.MemberChanges;
import io.holdfast.server.membership.MemberKeeper;
import io.holdfast.server.membership.MemberMemory;
import io.holdfast.server.metrics.MetricsPort;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.HolderDeparture;
import io.holdfast.server.ports.PortEndpoint;
import io.holdfast.server.ports.PortListener;
import io.holdfast.server.ports.PortMembers;
import io.holdfast.server.proposer.Proposer;
import io.holdfast.server.proposer.ProposerConfig;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderPath;
import io.holdfast.server.routing.NodeRequests;
import io.holdfast.server.routing.NodeSupport;
import io.holdfast.server.routing.SuccessorQuestions;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.watch.WatchConfig;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.statemachine.ratis.FatalListener;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.members.RemovedException;
import io.holdfast.statemachine.ratis.members.TransferResult;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.StateStore;
import io.micrometer.core.instrument.binder.grpc.MetricCollectingServerInterceptor;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node of a cluster. Starts data folder, Raft, proposer and ports in this order, and stops them in the reverse
 * order. All ports share one {@link LeaderPath}.
 */
public final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    // These leave some time for Raft within the five seconds of a stop.
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(600);
    private static final long MIN_CHOICE_MILLIS = 1_500;
    private static final long MAX_CHOICE_MILLIS = 2_200;
    private static final long MIN_TRANSFER_MILLIS = 1_200;
    private static final long MAX_TRANSFER_MILLIS = 2_000;
    private static final Duration PORT_TIMEOUT = Duration.ofMillis(400);

    private static final Duration HTTP_REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final long MAINTENANCE_MILLIS = 250;

    /**
     * A file that version 0.8.0 keeps in the data folder until its restore is finished. The node refuses to start while
     * this file exists, because the state can lack revocations that the host knew before the restore.
     */
    private static final String UNFINISHED_RESTORE = "awaits-restored-members";

    private final ServerConfig config;
    private final DataFolder folder;
    private final PortSecurity security;

    /** Drops answers after the node has stopped, because it has closed the connections of their clients. */
    private final ExecutorService answerThread = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("holdfast-answers", true),
            new ThreadPoolExecutor.DiscardPolicy());

    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("holdfast-timer", true));
    private final NodeMetrics metrics = new NodeMetrics();
    private final WatchHub watchers;
    private final List<PortListener> otherPorts = new CopyOnWriteArrayList<>();
    private final RaftConnector cluster;
    private final Proposer proposer;
    private final NodeOperations operations;
    private final ClientLimits limits;
    private final LeaderPath path;
    private final ApiServices api;
    private final List<PortEndpoint> portEndpoints;
    private final PortMembers portMembers;
    private final SuccessorQuestions questions;
    private final GuardedServices services;
    private final GrpcPort grpc;
    private final FeatureLevelRaiser levels;
    private final AccessReporter accessReporter;
    private final MemberKeeper memberKeeper;
    private final Optional<BackupSchedule> backups;
    private final ExecutorService backupThread =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("holdfast-own-backup", true));
    private @Nullable RaftNode raft;
    private volatile @Nullable LeaderReturn leaderReturn;
    private @Nullable MetricsPort metricsPort;
    private @Nullable HttpPort http;

    // Set when a planned stop begins. The node then still answers its present clients, but is no longer ready.
    private volatile boolean isLeaving;

    private final AtomicBoolean isStopping = new AtomicBoolean();
    private final CountDownLatch stopped = new CountDownLatch(1);

    // Only for the timer's thread.
    private Optional<String> lastLeader = Optional.empty();

    private Node(
            ServerConfig config,
            DataFolder folder,
            PortSecurity security,
            RememberedMembers remembered,
            FatalListener fatal) {
        this.config = config;
        this.folder = folder;
        this.security = security;
        timer.setRemoveOnCancelPolicy(true);
        watchers = new WatchHub(
                new WatchConfig(
                        config.get(ConfigKeys.MAX_WATCHERS_PER_CONNECTION),
                        config.get(ConfigKeys.MAX_WATCHERS),
                        config.get(ConfigKeys.WATCH_BUFFER_EVENTS)),
                new WatchEncoder(),
                System::nanoTime);
        cluster = new RaftConnector(
                MemberMemory.merge(config, remembered.getMembersList()),
                metrics,
                watchers,
                otherPorts,
                security.access(),
                fatal);
        proposer = new Proposer(
                new ProposerConfig(
                        config.get(ConfigKeys.TICK_MAX_INTERVAL),
                        config.get(ConfigKeys.TICK_MAX_STEP),
                        config.get(ConfigKeys.FAILOVER_GRACE),
                        config.get(ConfigKeys.ELECTION_TIMEOUT_MAX),
                        config.get(ConfigKeys.MAX_ENTRY_COMMANDS),
                        config.get(ConfigKeys.MAX_ENTRY_BYTES).intValue(),
                        config.get(ConfigKeys.MAX_QUEUED_COMMANDS)),
                cluster,
                cluster,
                System::nanoTime,
                System::currentTimeMillis,
                new SecureRandom().nextLong(),
                answerThread,
                this::runLater);
        cluster.connect(proposer);
        operations = new NodeOperations(config.node(), version(), cluster, metrics.commits());
        // The log must have room to grow until the next snapshot.
        long reserve = config.get(ConfigKeys.DISK_RESERVE) + 2 * config.get(ConfigKeys.SNAPSHOT_LOG_BYTES);
        backups = config.get(ConfigKeys.BACKUP_FOLDER)
                .map(it -> new BackupSchedule(
                        new BackupFolder(it, config.get(ConfigKeys.BACKUP_KEEP), reserve),
                        config.get(ConfigKeys.BACKUP_INTERVAL),
                        operations::backUpTo,
                        backupThread,
                        InstantSource.system(),
                        System::nanoTime));
        limits = security.limits();
        GrpcConfig grpcConfig = new GrpcConfig(
                config.get(ConfigKeys.MAX_REQUEST_BYTES).intValue(),
                config.get(ConfigKeys.MAX_CONNECTIONS),
                config.get(ConfigKeys.MAX_CALLS_PER_CONNECTION),
                config.get(ConfigKeys.LEADER_WAIT),
                config.get(ConfigKeys.FORWARD_TIMEOUT),
                config.get(ConfigKeys.MAX_PAGE_SIZE),
                config.get(ConfigKeys.MAX_WAITERS));
        path = new LeaderPath(config.node(), grpcConfig.toLeader(), cluster, proposer, timer, security);
        api = new ApiServices(
                grpcConfig,
                new Identity(config.cluster(), config.node(), version(), config.get(ConfigKeys.MAX_FEATURE_LEVEL)),
                proposer,
                cluster,
                path.router(),
                path.reads(),
                path.peers(),
                operations,
                watchers,
                limits);
        portEndpoints = config.protocolPorts().stream()
                .map(protocolPort -> new PortEndpoint(protocolPort, proposer, path.router(), timer))
                .toList();
        portMembers = new PortMembers(config.node(), cluster, proposer, path.router());
        operations.useHttpPorts(portMembers::httpPortOf);
        questions = new SuccessorQuestions(
                config.node(), cluster, path, () -> operations.health().isServing(), operations::tryRaftPorts);
        AccessReports accessReports = new AccessReports(cluster, proposer, path.router());
        accessReporter =
                new AccessReporter(config, remembered, security, cluster, accessReports, operations::lastBackup);
        memberKeeper = new MemberKeeper(
                cluster,
                security.access(),
                new MemberChanges(cluster, proposer, operations, accessReports),
                operations::isWaiting);
        services = new GuardedServices(
                api.definitions(),
                Stream.<BindableService>concat(portEndpoints.stream(), Stream.of(portMembers, questions, accessReports))
                        .toList(),
                security.access(),
                limits,
                new MetricCollectingServerInterceptor(metrics.registry()));
        grpc = new GrpcPort(
                config.get(ConfigKeys.BIND_CLIENT),
                grpcConfig,
                services,
                path.peers().recognizer(),
                answerThread,
                limits,
                security.certificates().map(NodeCertificates::grpcServerContext));
        levels = new FeatureLevelRaiser(
                config.node(),
                new NodeSupport(config.get(ConfigKeys.MAX_FEATURE_LEVEL), StoreMemory.heapMib()),
                cluster,
                proposer,
                path::supportOf,
                System::nanoTime);
    }

    /**
     * Starts a node.
     *
     * @param config its configuration
     * @param fatal is told later if the node has stopped for good, so that its process should end
     * @return the running node, which serves requests as soon as it knows a leader
     * @throws StartException if the node cannot start for a reason that an operator can repair
     */
    public static Node start(ServerConfig config, FatalListener fatal) throws StartException {
        PortSecurity security = StartCheck.security(config);
        DataFolder folder = DataFolder.open(config);
        // Checked first, because a later attempt to listen has a less helpful error.
        // In this order: a name that appears between the two checks must not look like another problem.
        List<String> missing = PortChecks.missingAddresses(config);
        List<String> problems = PortChecks.problems(config);
        if (!problems.isEmpty()) {
            release(folder);
            throw new StartException(
                    config.file() + ": " + String.join("\n" + config.file() + ": ", problems),
                    missing.containsAll(problems));
        }
        RememberedMembers remembered;
        try {
            if (Files.exists(config.data().resolve(UNFINISHED_RESTORE))) {
                throw new IOException("version 0.8.0 has not finished the restore of " + config.data()
                        + "; finish it with that version, or repeat it with 'holdfast restore --replace'");
            }
            remembered = MemberMemory.read(config);
            security.access().audit().open();
        } catch (IOException e) {
            release(folder);
            throw new StartException(config.file() + ": " + e.getMessage());
        }
        CompletableFuture<Void> nativeCode = StateStore.beginWarmUp(config.data());
        Node node = new Node(config, folder, security, remembered, fatal);
        nativeCode.join();
        node.open();
        return node;
    }

    private void open() throws StartException {
        security.access().closeUntil(() -> false, Duration.ZERO);
        updateKnownHosts(); // before the Raft port opens
        RaftNode started = startRaft();
        raft = started;
        PermissionKnowledge permissions =
                new PermissionKnowledge(started, cluster, security.access(), levels::isServed);
        security.access().closeUntil(permissions, config.get(ConfigKeys.LEADER_WAIT));
        operations.useHostsRefresh(this::updateKnownHosts);
        NodeRequests requests = new NodeRequests(
                path.router(), cluster, () -> operations.commits().count());
        HealthMonitor health = new HealthMonitor(
                config,
                started,
                cluster,
                security,
                otherPorts,
                requests,
                levels,
                accessReporter::isImportPending,
                backups,
                isStopping::get,
                () -> isLeaving);
        updateKnownHosts();
        started.usePriorities(health::priorityOf);
        leaderReturn = new LeaderReturn(
                config.data(),
                config.get(ConfigKeys.PRIORITY_DELAY),
                health::priorityOf,
                () -> requests.askForLeadership(config.node()),
                task -> Thread.ofVirtual().name("holdfast-leader-return").start(task),
                System::nanoTime);
        operations.start(started, health::health, leaderReturn);
        Successors successors = new Successors(
                config.node(),
                () -> proposer.featureLevel().appliedIndex(),
                () -> health.health().isServing(),
                () -> cluster.view().members().size(),
                questions,
                System::nanoTime);
        started.useSuccessorCheck(successors::objection);
        proposer.start();
        watchers.start();
        accessReporter.start();
        memberKeeper.start();
        try {
            grpc.open();
        } catch (IOException e) {
            close();
            throw new StartException(config.file() + ": cannot listen for clients on "
                    + config.get(ConfigKeys.BIND_CLIENT) + ": " + root(e));
        }
        health.watch(
                "client",
                Stream.of(grpc.threads(), path.threads())
                        .flatMap(it -> StreamSupport.stream(it.spliterator(), false))
                        .toList());
        portMembers.start(config, health::canServePorts);
        for (PortEndpoint endpoint : portEndpoints) {
            openPort(endpoint, health);
        }
        addMetrics(started, health);
        StatusPages statusPages = new StatusPages(metrics, health::health, cluster::clusterId);
        openMetrics(statusPages);
        openHttp(statusPages, health);
        var unused = timer.scheduleWithFixedDelay(
                () -> maintainSafely(started, permissions, health), 0, MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
        config.warnings().forEach(warning -> LOG.warn("Check the configuration: {}", warning));
        PortChecks.loopbackName(config)
                .ifPresent(problem -> LOG.warn("Other hosts cannot reach this node: {}", problem));
        health.encryptionProblems().forEach(problem -> LOG.warn("The ports are not secure: {}", problem.message()));
        LOG.info(
                "Node {} of cluster {} listens on {} for clients and on {} for Raft; its data is in {}",
                config.node(),
                config.cluster(),
                config.get(ConfigKeys.BIND_CLIENT),
                config.get(ConfigKeys.BIND_RAFT),
                config.data());
    }

    private void updateKnownHosts() {
        security.certificates().ifPresent(it -> it.use(accessReporter.knownHosts()));
    }

    private void addMetrics(RaftNode started, HealthMonitor health) {
        metrics.watchHealth(health::health);
        NodeMeters meters = new NodeMeters(metrics);
        meters.watchLocks(proposer, config.protocolPorts());
        meters.watchStore(cluster);
        meters.watchOperation(config.data(), started, operations, backups);
        meters.watchSecurity(security);
        meters.watchLimits(limits, watchers, config.protocolPorts(), started.portCounts());
    }

    private RaftNode startRaft() throws StartException {
        try {
            return cluster.start(
                    config, security.certificates().map(NodeCertificates::raft).orElseGet(PeerTls::none));
        } catch (IOException | RuntimeException e) {
            timer.shutdownNow();
            answerThread.shutdown();
            release(folder);
            throw new StartException(
                    e instanceof RemovedException
                            ? config.file() + ": " + e.getMessage()
                            : config.file() + ": Raft cannot start on " + config.get(ConfigKeys.BIND_RAFT) + ": "
                                    + root(e));
        }
    }

    private void openPort(PortEndpoint endpoint, HealthMonitor health) throws StartException {
        Optional<HostPort> listen = config.get(ConfigKeys.bind(endpoint.protocolPort()));
        if (listen.isEmpty()) {
            return;
        }
        try {
            PortListener port = new PortListener(endpoint, config, portMembers, security);
            otherPorts.add(port);
            port.listen(listen.get());
            health.watch(endpoint.protocolPort().name(), port.threads());
        } catch (IOException e) {
            close();
            throw new StartException(
                    config.file() + ": cannot serve " + endpoint.protocolPort().protocol() + " clients: " + root(e));
        }
    }

    private void openMetrics(StatusPages pages) throws StartException {
        Optional<HostPort> listen = config.get(ConfigKeys.BIND_METRICS);
        if (listen.isEmpty()) {
            return;
        }
        try {
            MetricsPort.limitExchanges(config.get(ConfigKeys.DEAD_PEER_TIMEOUT));
            metricsPort = new MetricsPort(listen.get(), pages);
        } catch (IOException e) {
            close();
            throw new StartException(config.file() + ": cannot offer metrics on " + listen.get() + ": " + root(e));
        }
    }

    private void openHttp(StatusPages pages, HealthMonitor health) throws StartException {
        Optional<HostPort> listen = config.get(ConfigKeys.BIND_HTTP);
        if (listen.isEmpty()) {
            return;
        }
        try {
            http = HttpPort.start(
                    new HttpPort.Options(
                            listen.get(),
                            config.get(ConfigKeys.HTTP_MAX_CONNECTIONS),
                            config.get(ConfigKeys.MAX_REQUEST_BYTES).intValue(),
                            HTTP_REQUEST_TIMEOUT),
                    services.local(),
                    pages,
                    security);
            health.watch("HTTP", http.threads());
        } catch (IOException e) {
            close();
            throw new StartException(config.file() + ": cannot serve HTTP clients: " + root(e));
        }
    }

    /** Catches exceptions, because the timer would not run the task again after one. */
    private void maintainSafely(RaftNode started, PermissionKnowledge permissions, HealthMonitor health) {
        try {
            permissions.poll();
            maintain(started, health);
        } catch (RuntimeException e) {
            if (!isStopping.get()) { // Raft closes before the timer ends
                LOG.error("Maintenance task failed on node {}", config.node(), e);
            }
        }
    }

    private void maintain(RaftNode started, HealthMonitor health) {
        started.poll();
        security.certificates().ifPresent(NodeCertificates::reloadIfChanged);
        updateKnownHosts();
        levels.poll();
        Health present = health.poll();
        grpc.setServing(present.isServing());
        Objects.requireNonNull(leaderReturn).poll(present);
        if (present.isServing()) {
            started.clusterId().ifPresent(id -> backups.ifPresent(it -> it.poll(id.value())));
        }
        security.access().recheckStreams();
        limits.registry().poll();
        limits.deadPeers().poll();
        watchers.outOfTouch(
                health.isUpToDate() ? Optional.empty() : Optional.of("this node has lost contact with the cluster"));
        if (!otherPorts.isEmpty() || config.get(ConfigKeys.BIND_HTTP).isPresent()) {
            portMembers.poll();
        }
        Cluster.View view = cluster.view();
        path.peers().keepConnections(view.members());
        if (view.leaderId().isPresent() && !view.leaderId().equals(lastLeader)) {
            lastLeader = view.leaderId();
            view.leader().ifPresent(path.peers()::followLeader);
        }
    }

    /**
     * Stops the node: answers the present requests, transfers leadership and closes all parts. Takes less than five
     * seconds. If another thread is closing the node, waits for it.
     */
    @Override
    public void close() {
        if (isStopping.compareAndSet(false, true)) {
            try {
                stop();
            } finally {
                stopped.countDown();
            }
            return;
        }
        try {
            stopped.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Records that an operator stops this node, so that the stop does not delay the return of its leadership. */
    void expectPlannedStop() {
        Objects.requireNonNull(leaderReturn).forget();
    }

    /** Precedes a planned stop. It takes up to five seconds if the node has a crowd of clients. */
    void sendHoldersAway() throws InterruptedException {
        isLeaving = true;
        portMembers.leave();
        if (cluster.view().members().size() > 1) {
            HolderDeparture.run(limits.registry());
        }
    }

    private void stop() {
        LOG.info("Node {} is stopping", config.node());
        cluster.expectStop();
        accessReporter.close();
        memberKeeper.close();
        backupThread.shutdownNow();
        grpc.setServing(false);
        otherPorts.forEach(port -> port.drain(PORT_TIMEOUT));
        try {
            transferLeadership();
            // Before the server closes, so that waiting clients learn that they should ask another node.
            proposer.close();
            watchers.close();
            otherPorts.forEach(PortListener::close);
            api.close();
            grpc.close(PORT_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            proposer.close();
        }
        path.close();
        if (http != null) {
            http.close(); // after the path that forwards its requests, so that their clients get an answer
        }
        operations.close();
        if (raft != null) {
            try {
                raft.close();
            } catch (IOException e) {
                LOG.warn("Raft did not stop cleanly: {}", e.toString());
            }
        }
        if (metricsPort != null) {
            metricsPort.close();
        }
        metrics.close();
        security.access().audit().close();
        timer.shutdownNow();
        answerThread.shutdown();
        release(folder);
        LOG.info("Node {} has stopped", config.node());
    }

    /** Chooses the next leader while this node still serves, and then answers the commands that are under way. */
    private void transferLeadership() throws InterruptedException {
        if (cluster.isLeading() && raft != null && cluster.view().members().size() > 1) {
            // Distant nodes have longer election timeouts, and need longer for a transfer.
            long election = config.get(ConfigKeys.ELECTION_TIMEOUT_MAX).toMillis();
            TransferResult result = raft.transferLeadership(
                    Duration.ofMillis(Math.clamp(election, MIN_CHOICE_MILLIS, MAX_CHOICE_MILLIS)),
                    this::drainBeforeTransfer,
                    Duration.ofMillis(Math.clamp(election, MIN_TRANSFER_MILLIS, MAX_TRANSFER_MILLIS)));
            result.failure()
                    .ifPresentOrElse(
                            why -> LOG.info(
                                    "Leadership not transferred; the other members will elect a leader: {}", why),
                            () -> LOG.info("Leadership transferred"));
            if (result.wasStarted()) {
                return;
            }
        }
        boolean unused = proposer.drain(DRAIN_TIMEOUT);
    }

    private void drainBeforeTransfer() {
        try {
            if (!proposer.drain(DRAIN_TIMEOUT)) {
                LOG.info("Some commands were not answered before the transfer of the leadership");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void release(DataFolder folder) {
        try {
            folder.close();
        } catch (IOException e) {
            LOG.warn("Cannot release the data folder: {}", e.toString());
        }
    }

    private Runnable runLater(Duration delay, Runnable action) {
        return UnlessStopped.schedule(timer, delay, action);
    }

    static String version() {
        return Optional.ofNullable(Node.class.getPackage().getImplementationVersion())
                .orElse("of a checkout");
    }

    /** {@return the innermost cause, which an operator can repair} */
    private static String root(Throwable e) {
        return Throwables.getRootCause(e).toString();
    }
}
