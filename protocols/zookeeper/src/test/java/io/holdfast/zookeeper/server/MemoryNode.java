package io.holdfast.zookeeper.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortCluster;
import io.holdfast.port.RequestClass;
import io.holdfast.support.port.FakeNode;
import io.holdfast.support.port.FakePortClient;
import io.holdfast.support.port.KeyspaceTable;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import io.holdfast.zookeeper.tree.TreeReply;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A node in memory and in virtual time: a lock table, the port, and a log that a test can stop. */
final class MemoryNode extends FakeNode<KeyspaceTable> {
    static final int MAX_REQUEST_BYTES = 64 << 10;

    /** Tests leave replies unread, which is no leak. */
    private static final UnpooledByteBufAllocator NOT_TRACKED = new UnpooledByteBufAllocator(false, true);

    /** The commands that are submitted, but not applied yet. */
    final Deque<Submitted> log = new ArrayDeque<>();

    final KeeperConnections port;
    boolean isStopped;

    /** Whether a client needs no credentials although principals exist. */
    boolean admitsAnybody;

    /** The caller of connections that do not log in, as if they had its certificate. */
    Optional<PortCaller> certificate = Optional.empty();

    int commands;

    /** Runs inside the call with which a connection submits a command. */
    Runnable onSubmit = () -> {};

    /** The linearizable reads that wait for the leader. */
    final Deque<Runnable> reads = new ArrayDeque<>();

    private final EmbeddedChannel timer = new EmbeddedChannel();
    private final List<EmbeddedChannel> channels = new ArrayList<>(List.of(timer));
    private final NavigableMap<ImageKey, Image> saved = new TreeMap<>();

    record Submitted(Bytes command, CompletableFuture<Bytes> reply) {
        void refuse() {
            reply.complete(TreeReply.REFUSED.encode());
        }
    }

    MemoryNode() {
        this(FeatureLevel.NEWEST);
    }

    MemoryNode(int featureLevel) {
        this(featureLevel, new KeeperSettings(MAX_REQUEST_BYTES, Duration.ofSeconds(4), Duration.ofSeconds(40), false));
    }

    MemoryNode(int featureLevel, KeeperSettings settings) {
        super(new KeyspaceTable(featureLevel, List.of(TreeKeyspace.TYPE)), TreeKeyspace.TYPE);
        timer.freezeTime();
        port = new KeeperConnections(this, settings, () -> store.nowNanos);
    }

    EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        channel.config().setAllocator(NOT_TRACKED);
        channels.add(channel);
        port.serve(channel, new Client(openAccount(channel)));
        return channel;
    }

    /** Runs everything that is due. */
    void settle() {
        do {
            while (!isStopped && !log.isEmpty()) {
                apply(log.remove());
            }
            while (!isStopped && !reads.isEmpty()) {
                reads.remove().run();
            }
            channels.forEach(EmbeddedChannel::runPendingTasks);
        } while ((!isStopped && !(log.isEmpty() && reads.isEmpty()))
                || channels.stream().anyMatch(EmbeddedChannel::hasPendingTasks));
        channels.removeIf(channel -> !channel.isOpen());
    }

    void pass(Duration time) {
        store.nowNanos += time.toNanos();
        channels.forEach(channel -> channel.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS));
        if (!isStopped) {
            deliver(List.of(), null);
        }
        settle();
    }

    /** Applies an entry with a later lease time, before any timer of this node is due. */
    void applyAhead(Duration time) {
        store.nowNanos += time.toNanos();
        deliver(List.of(), null);
        settle();
    }

    void apply(Submitted submitted) {
        commands++;
        deliver(List.of(new Command.OnKeyspace("zookeeper", submitted.command)), submitted.reply);
    }

    /** Applies the command of a client that does not use this port. */
    void apply(Command command) {
        deliver(List.of(command), null);
        settle();
    }

    /** Applies an entry, and passes its messages and its reply on in the order of a real node. */
    private void deliver(List<Command> entry, @Nullable CompletableFuture<Bytes> receiver) {
        store.wallMillis = 1_000 + store.table.appliedIndex();
        Applied applied = store.applyEntry(entry);
        applied.messages().stream().filter(it -> it.command() < 0).forEach(it -> port.onMessage(it.content()));
        if (receiver != null) {
            Outcome.KeyspaceReply reply =
                    (Outcome.KeyspaceReply) applied.outcomes().getFirst();
            assertThat(reply.failure()).isEmpty();
            reply.messages().forEach(port::onMessage);
            receiver.complete(reply.reply());
        }
        applied.messages().stream().filter(it -> it.command() >= 0).forEach(it -> port.onMessage(it.content()));
    }

    /** Takes a lock, or waits for it, as a client that does not use this port. */
    void acquire(String name, String owner, HoldTerms terms) {
        apply(store.acquireCommand(name, owner, terms));
    }

    void acquire(String name, String owner) {
        acquire(name, owner, HoldTerms.PLAIN);
    }

    void release(String name, String owner) {
        apply(store.releaseCommand(name, owner));
    }

    void proclaim(String name, String owner, String value) {
        apply(new Command.Proclaim(
                new LeaseOwner.OneShot(owner), new LockName(name), store.request(), Optional.empty(), value));
    }

    /** Continues from a backup, with greater tokens than those of the lost history. */
    void restore(LockTable backup) {
        long index = store.table.appliedIndex() + 1;
        firstToken = OptionalLong.of(index * FencingToken.PER_ENTRY);
        store.table = backup;
        var unused = store.table.apply(new Position(index, store.nowNanos, 1_000 + index), List.of());
    }

    /**
     * Checks that the whole table can be restored from its images, and from the changes that these calls have saved.
     * Continues with the latter. A test that uses this must not use {@link KeyspaceTable#copy}.
     */
    void reload() {
        Changes changes = store.table.takeChanges();
        changes.gone().forEach(saved::remove);
        changes.present().forEach(image -> saved.put(image.key(), image));
        changes.forgotten().forEach(it -> saved.subMap(it.from(), it.to()).clear());
        List<Object> expected = List.of(store.table.digest(), store.table.bytes());
        for (Iterable<Image> images : List.of(store.table.images(), saved.values())) {
            store.table = LockTable.restore(Limits.DEFAULT, changes.store(), images, List.of(TreeKeyspace.TYPE));
            assertThat(List.<Object>of(store.table.digest(), store.table.bytes()))
                    .isEqualTo(expected);
        }
    }

    @Override
    public PortCluster cluster() {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledExecutorService timer() {
        return timer.eventLoop();
    }

    @Override
    public CompletionStage<Bytes> submit(Bytes command) {
        log.add(new Submitted(command, new CompletableFuture<>()));
        return log.getLast().reply;
    }

    private final class Client extends FakePortClient {

        Client(NodeMemory.Account account) {
            super(account, callers);
        }

        @Override
        public Optional<PortCaller> caller() {
            if (certificate.isPresent() && !hasLoggedIn()) {
                return certificate;
            }
            return admitsAnybody && !hasLoggedIn() ? Optional.of(ANYBODY) : super.caller();
        }

        @Override
        public void submit(
                Function<PortCaller, Bytes> command, RequestClass requestClass, CompletableFuture<Bytes> reply) {
            log.add(new Submitted(command.apply(caller().orElseThrow()), reply));
            onSubmit.run();
        }

        @Override
        public void read(
                Function<PortCaller, Bytes> command,
                boolean isLinearizable,
                RequestClass requestClass,
                CompletableFuture<Bytes> reply) {
            Bytes encoded = command.apply(caller().orElseThrow());
            Runnable read = () -> reply.complete(keyspace().query(store.table.clockNanos(), encoded, Budget.strict()));
            if (isLinearizable || !reads.isEmpty()) {
                reads.add(read);
            } else {
                onMessageThread(read);
            }
        }

        @Override
        public void replyInLogOrder() {}

        @Override
        public PortClient fork() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void auditRefusal(Optional<PortCaller> caller, String action, Map<String, String> details) {
            audit.add(caller.map(PortCaller::name).orElse("?") + " " + action + " " + details.getOrDefault("path", ""));
        }
    }
}
