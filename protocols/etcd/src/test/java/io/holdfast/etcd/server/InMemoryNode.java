package io.holdfast.etcd.server;

import com.sun.management.ThreadMXBean;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.EtcdTable;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortCluster;
import io.holdfast.port.ProtocolPort.Refusal;
import io.holdfast.port.RequestClass;
import io.holdfast.support.port.FakeNode;
import io.holdfast.support.port.FakePortClient;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The real port and the real lock table, without Raft. Lease time stands still unless a test moves it. */
final class InMemoryNode extends FakeNode<EtcdTable> implements PortCluster, AutoCloseable {
    final int port;

    final AtomicLong reads = new AtomicLong();

    /** The monotonic clock of the node. */
    final AtomicLong nanoTime = new AtomicLong();

    final AtomicLong linearizableReads = new AtomicLong();

    /** Runs once before the next linearizable read: applies the entries that this node was behind. */
    final AtomicReference<Runnable> catchUp = new AtomicReference<>(() -> {});

    volatile boolean hasLeader = true;
    volatile String clusterId = "first";

    /** Why the node refuses a command of a client; empty if it does not. */
    volatile Function<EtcdCommand, Optional<Refusal>> refusal = command -> Optional.empty();

    /** Whether commands are executed, but their outcome is reported as unknown. */
    volatile boolean losesReplies;

    /** Whether the port hears nothing of new revisions, as on a node that is behind. */
    volatile boolean dropsMessages;

    /** Runs before each command of a client, as if its entry came first in the log. */
    volatile Runnable beforeCommand = () -> {};

    /** The replies to clients wait for this. */
    volatile CompletableFuture<?> beforeReply = CompletableFuture.completedFuture(null);

    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final OpenPort protocolPort = new OpenEtcdPort(this, nanoTime::get);

    InMemoryNode() {
        super(new EtcdTable(FeatureLevel.NEWEST), EtcdKeyspace.TYPE);
        Channel server = new ServerBootstrap()
                .group(threads)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        protocolPort.serve(channel, new Client(openAccount(channel)));
                    }
                })
                .bind("127.0.0.1", 0)
                .syncUninterruptibly()
                .channel();
        port = ((InetSocketAddress) server.localAddress()).getPort();
    }

    OpenPort protocolPort() {
        return protocolPort;
    }

    Applied apply(Command... entry) {
        Applied applied;
        synchronized (this) {
            applied = store.apply(entry);
        }
        if (!dropsMessages && protocolPort.hasSubscribers()) {
            applied.messages().forEach(it -> protocolPort.onMessage(it.content()));
        }
        return applied;
    }

    void passSeconds(long seconds) {
        passMillis(seconds * 1000);
    }

    void passMillis(long millis) {
        synchronized (this) {
            store.nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
            nanoTime.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
        }
        apply();
    }

    /** Saves and loads the whole store. */
    synchronized void restart() {
        store.restart();
    }

    /** Waits until the thread of the port has run the tasks that are due. */
    void awaitTasks() {
        threads.schedule(() -> {}, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** {@return the bytes that the thread of the port has allocated} */
    long allocatedByPort() {
        ThreadMXBean counters = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return threads.submit(counters::getCurrentThreadAllocatedBytes)
                .syncUninterruptibly()
                .getNow();
    }

    synchronized long entries() {
        return store.table.appliedIndex();
    }

    /** Fails if the query changes the store. */
    private synchronized CompletionStage<Bytes> query(Bytes command) {
        String before = store.table.digest();
        Bytes reply = store.keyspace().query(store.table.clockNanos(), command, Budget.strict());
        return before.equals(store.table.digest())
                ? CompletableFuture.completedFuture(reply)
                : CompletableFuture.failedFuture(new AssertionError("a query has changed the store"));
    }

    synchronized int waiters() {
        return store.table.waiterCount();
    }

    @Override
    public CompletionStage<Bytes> submit(Bytes command) {
        Outcome outcome =
                apply(new Command.OnKeyspace("etcd", command)).outcomes().getFirst();
        return CompletableFuture.completedFuture(((Outcome.KeyspaceReply) outcome).reply());
    }

    @Override
    public synchronized <T> T readHere(Function<HostedKeyspace, T> query) {
        reads.incrementAndGet();
        return super.readHere(query);
    }

    @Override
    public PortCluster cluster() {
        return this;
    }

    @Override
    public ScheduledExecutorService timer() {
        return threads;
    }

    @Override
    public String name() {
        return "test";
    }

    @Override
    public String id() {
        return clusterId;
    }

    @Override
    public String nodeId() {
        return "n1";
    }

    @Override
    public int size() {
        return 1;
    }

    @Override
    public long term() {
        return 2;
    }

    @Override
    public Optional<String> leaderId() {
        return hasLeader ? Optional.of("n1") : Optional.empty();
    }

    @Override
    public boolean isServing() {
        return hasLeader;
    }

    @Override
    public List<Member> members() {
        return List.of(new Member("n1", Optional.of(InetSocketAddress.createUnresolved("::1", port)), true, 1));
    }

    @Override
    public CompletionStage<List<Member>> askMembers() {
        return CompletableFuture.completedFuture(members());
    }

    @Override
    public Optional<Member> steadiest() {
        return members().stream().findFirst();
    }

    @Override
    public void close() {
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Client extends FakePortClient {

        Client(NodeMemory.Account account) {
            super(account, callers);
        }

        @Override
        public void submit(
                Function<PortCaller, Bytes> command, RequestClass requestClass, CompletableFuture<Bytes> reply) {
            var unused = execute(command, InMemoryNode.this::submit)
                    .thenApply(reply::complete)
                    .exceptionally(reply::completeExceptionally);
        }

        private CompletionStage<Bytes> execute(
                Function<PortCaller, Bytes> command, Function<Bytes, CompletionStage<Bytes>> store) {
            beforeCommand.run();
            Bytes encoded = command.apply(caller().orElseThrow());
            Optional<Refusal> refused =
                    refusal.apply(EtcdCall.parse(EtcdCommand.parser(), KeyRange.bytes(encoded.latin1())));
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(new EtcdPort().refuse(refused.get(), ""));
            }
            CompletionStage<Bytes> reply = store.apply(encoded).thenCombine(beforeReply, (it, unused) -> it);
            return losesReplies ? CompletableFuture.failedFuture(new IllegalStateException("unknown")) : reply;
        }

        @Override
        public void read(
                Function<PortCaller, Bytes> command,
                boolean isLinearizable,
                RequestClass requestClass,
                CompletableFuture<Bytes> reply) {
            if (isLinearizable) {
                linearizableReads.incrementAndGet();
                catchUp.getAndSet(() -> {}).run();
            }
            var unused = execute(command, InMemoryNode.this::query)
                    .thenApply(reply::complete)
                    .exceptionally(reply::completeExceptionally);
        }

        @Override
        public void replyInLogOrder() {
            throw new UnsupportedOperationException();
        }

        @Override
        public PortClient fork() {
            return new Client(account);
        }

        @Override
        public void auditRefusal(Optional<PortCaller> caller, String action, Map<String, String> details) {
            audit.add(caller.map(PortCaller::name).orElse("?") + " " + action);
        }
    }
}
