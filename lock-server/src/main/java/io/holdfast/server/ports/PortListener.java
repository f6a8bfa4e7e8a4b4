package io.holdfast.server.ports;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.ClientActivity;
import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortCluster;
import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.config.ConfigKey;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.net.ClientChannel;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.EventLoops;
import io.holdfast.server.net.LimitedServerChannel;
import io.holdfast.server.net.PortCounts;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.FairExecutor;
import io.holdfast.server.ports.EarlyRequests.Progress;
import io.holdfast.server.tls.NodeCertificates;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Listens for one port: accepts connections within the limits, adds TLS, and passes them on. */
public final class PortListener implements AutoCloseable {
    /** What a log entry needs besides a command. */
    private static final int ENTRY_OVERHEAD = 1 << 10;

    private static final int THREADS = 2;

    private final EventLoopGroup threads;
    private final ServerBootstrap server;
    private final OpenPort opened;
    private final PortNotifier notifier;
    private final LocalReplies localReplies;
    private final ExecutorService readThread;
    private final KeyspaceReads reads;
    private volatile @Nullable Channel listening;

    /**
     * Opens a port, which does not listen yet.
     *
     * @param endpoint executes the commands of the port
     * @throws IOException if a setting of the port cannot be used
     */
    public PortListener(PortEndpoint endpoint, ServerConfig config, PortMembers members, PortSecurity security)
            throws IOException {
        ProtocolPort protocolPort = endpoint.protocolPort();
        threads = EventLoops.create(THREADS, new DefaultThreadFactory(protocolPort.name(), true));
        Services services =
                new Services(endpoint, config, members, members.of(protocolPort), threads, this::onMessageThread);
        try {
            opened = protocolPort.open(services);
        } catch (IOException e) {
            var unused = threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw e;
        }
        AccessControl access = security.access();
        ClientLimits.Port port = ClientLimits.Port.of(protocolPort);
        PortCounts counts = security.limits().counts(port);
        ConfigKey<Long> maxBufferBytes = ConfigKeys.maxBufferBytes(protocolPort);
        NodeMemory buffers = security.limits().memory().part(maxBufferBytes.name(), config.get(maxBufferBytes));
        Optional<SslContext> tls = security.certificates().map(NodeCertificates::serverContext);
        int maxConnections = config.get(ConfigKeys.maxConnections(protocolPort));
        ChannelFactory<ServerChannel> limited =
                () -> LimitedServerChannel.create(maxConnections, port, security.limits(), tls);
        Supplier<Progress> progress = () -> progress(access, services.cluster());
        Duration leaderWait = config.get(ConfigKeys.LEADER_WAIT);
        notifier = new PortNotifier(protocolPort, opened, endpoint.localReplies());
        localReplies = endpoint.localReplies();
        readThread = Executors.newSingleThreadExecutor(
                new DefaultThreadFactory("holdfast-" + protocolPort.name() + "-reads", true));
        reads = new KeyspaceReads(endpoint, notifier, new FairExecutor(readThread, FairExecutor.processorTime()));
        server = new ServerBootstrap()
                .group(threads)
                .channelFactory(limited)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        CertificateName certificate = new CertificateName();
                        if (config.get(ConfigKeys.CERTIFICATES_AT_ALL_PORTS)) {
                            client.pipeline().addLast(certificate);
                        }
                        CountedLimits limits = new CountedLimits(
                                counts.account(client, buffers),
                                counts,
                                ClientEntry.of(client),
                                ClientChannel.outputSlices(client));
                        PortConnection connection = new PortConnection(
                                endpoint,
                                reads.new OfConnection(ClientEntry.of(client).key(), limits.buffers()),
                                access,
                                security.limits(),
                                client.remoteAddress(),
                                limits,
                                services.maxCommandBytes(),
                                ClientEntry.of(client),
                                certificate::get,
                                new KnownPermissions(access::knowsPermissions, () -> {
                                    var unused = client.close();
                                }),
                                task -> afterRead(client, task));
                        client.pipeline().addLast(new EarlyRequests(progress, limits, leaderWait));
                        opened.serve(client, connection);
                    }
                });
    }

    /** Runs a task when the thread of a connection has handled the bytes that it is reading. */
    private static void afterRead(Channel client, Runnable task) {
        if (client.eventLoop().inEventLoop() && !client.eventLoop().isShuttingDown()) {
            client.eventLoop().execute(task);
        } else {
            task.run();
        }
    }

    private void onMessageThread(Runnable task) {
        notifier.execute(task);
    }

    private static Progress progress(AccessControl access, PortCluster cluster) {
        if (access.knowsPermissions()) {
            return Progress.KNOWS_PERMISSIONS;
        }
        return cluster.leaderId()
                .map(leader -> leader.equals(cluster.nodeId()) ? Progress.APPLIES_OWN_LOG : Progress.CATCHES_UP)
                .orElse(Progress.SEEKS_LEADER);
    }

    /** Starts to listen. {@link #onApplied} must get log entries before, so that no subscriber misses a message. */
    public void listen(HostPort address) throws IOException {
        reads.start();
        ChannelFuture bound = server.bind(address.host(), address.port()).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on " + address, bound.cause());
        }
        listening = bound.channel();
    }

    /** Accepts no more connections, and gives the port some time to answer its clients and to send them away. */
    public void drain(Duration timeout) {
        Channel socket = listening;
        if (socket != null) {
            socket.close().awaitUninterruptibly(timeout.toMillis());
        }
        opened.drain()
                .toCompletableFuture()
                .completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    private record Services(
            PortEndpoint endpoint,
            ServerConfig config,
            PortMembers members,
            PortCluster cluster,
            ScheduledExecutorService timer,
            Executor messageThread)
            implements PortContext {
        @Override
        public CompletionStage<Bytes> submit(Bytes command) {
            if (endpoint.isTooNew()) {
                return CompletableFuture.completedFuture(PortEndpoint.beingUpgraded(endpoint.protocolPort()));
            }
            CompletableFuture<Bytes> reply = new CompletableFuture<>();
            new OrderedCommands(endpoint, NodeMemory.unlimited(), Runnable::run)
                    .submit(command, "", RequestProperties.OF_NODE.with(Classification.NODE_RENEWAL), false, reply);
            return reply.thenApplyAsync(Function.identity(), timer); // not on the thread that applies entries
        }

        @Override
        public void onMessageThread(Runnable task) {
            messageThread.execute(task);
        }

        @Override
        public <T> T readHere(Function<HostedKeyspace, T> query) {
            return endpoint.readHere(query);
        }

        @Override
        public <T> T get(PortSetting<T> setting) {
            return config.get(ConfigKeys.of(endpoint.protocolPort(), setting));
        }

        @Override
        public OptionalLong firstToken() {
            return members.firstToken();
        }

        @Override
        public int maxCommandBytes() {
            return config.get(ConfigKeys.MAX_ENTRY_BYTES).intValue() - ENTRY_OVERHEAD;
        }
    }

    private record CountedLimits(
            NodeMemory.Account buffers, PortCounts counts, ClientActivity activity, Executor slices)
            implements ConnectionLimits {
        @Override
        public void inTimeSlice(Executor thread, Runnable task) {
            slices.execute(task);
        }

        @Override
        public void tooLarge() {
            counts.tooLarge().increment();
        }

        @Override
        public void tooSlow() {
            counts.tooSlow().increment();
        }
    }

    /** {@return the threads that serve the connections} */
    public Iterable<EventExecutor> threads() {
        return threads;
    }

    /** Tells the port about an applied log entry. */
    public void onApplied(long index, List<Command> commands, Applied applied) {
        notifier.onApplied(commands, applied);
        reads.onApplied(index);
    }

    /** Tells the port that the node continues from a snapshot with this log index. */
    public void onReplaced(long index) {
        notifier.onReplaced();
        reads.onApplied(index);
    }

    /** {@return whether a client waits for this node to apply further entries: with a reply, a read or a watch} */
    public boolean awaitsCommits() {
        return localReplies.isAwaited() || reads.isAwaited() || opened.hasWatchers();
    }

    /** {@return what tells the port about applied log entries} */
    public PortNotifier notifier() {
        return notifier;
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        notifier.close();
        readThread.shutdownNow();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
