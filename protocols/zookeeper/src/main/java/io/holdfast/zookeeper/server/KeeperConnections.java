package io.holdfast.zookeeper.server;

import io.holdfast.core.model.Bytes;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortContext;
import io.holdfast.zookeeper.tree.SessionChange;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Serves the ZooKeeper clients of one node, and has what their connections share. Thread safe.
 *
 * <p>Replies and changes arrive in log order, so a watch starts exactly at the read that sets it, and its notification
 * is sent before any reply that shows the change. One thread handles them and owns the watches, and the threads of the
 * connections never wait for it.
 */
final class KeeperConnections implements OpenPort {
    /**
     * Bytes that have left {@link FrameOutput} cannot be held back any more, so Netty and the kernel get few of them. A
     * connection also stops reading while it is not writable.
     */
    private static final WriteBufferWaterMark OUTPUT = new WriteBufferWaterMark(8 << 10, 16 << 10);

    private static final int SOCKET_BUFFER_BYTES = 128 << 10;

    final WatchTable watches = new WatchTable();
    final PortContext node;
    final SessionBatches batches;
    final KeeperSettings settings;
    final LongSupplier nanoTime;

    private final Set<FrameOutput> open = ConcurrentHashMap.newKeySet();

    /** The connections that have asked for a session, by its id. The lists never change. */
    private final Map<Long, List<KeeperConnection>> bySession = new ConcurrentHashMap<>();

    KeeperConnections(PortContext node, KeeperSettings settings, LongSupplier nanoTime) {
        this.node = node;
        this.batches = new SessionBatches(node, nanoTime);
        this.settings = settings;
        this.nanoTime = nanoTime;
    }

    @Override
    public void serve(Channel channel, PortClient client) {
        client.replyInLogOrder();
        FrameOutput output = new FrameOutput(channel, client.limits(), nanoTime);
        open.add(output);
        var unused = channel.closeFuture().addListener(closed -> open.remove(output));
        channel.config().setWriteBufferWaterMark(OUTPUT);
        channel.config().setOption(ChannelOption.SO_SNDBUF, SOCKET_BUFFER_BYTES);
        channel.pipeline().addLast(new KeeperConnection(this, channel, client, output));
    }

    /** Tells a connection about the changes of a session, until its channel is closed. */
    void subscribe(long session, KeeperConnection connection, Channel channel) {
        bySession.merge(
                session,
                List.of(connection),
                (old, added) -> Stream.concat(old.stream(), added.stream()).toList());
        var unused = channel.closeFuture()
                .addListener(closed -> bySession.computeIfPresent(
                        session,
                        (id, all) -> all.size() == 1
                                ? null
                                : all.stream()
                                        .filter(it -> !it.equals(connection))
                                        .toList()));
    }

    @Override
    public boolean hasSubscribers() {
        return !open.isEmpty();
    }

    @Override
    public boolean hasWatchers() {
        return watches.size() > 0;
    }

    /**
     * {@return whether a zxid is certainly from after the last restore} A client that has seen a zxid of a lost history
     * must lose its session, because it can believe in a lock that the backup lacks.
     */
    boolean isAfterRestore(long zxid) {
        OptionalLong first = node.firstToken();
        return first.isPresent() && zxid >= first.getAsLong();
    }

    @Override
    public void onMessage(Bytes message) {
        for (SessionChange change : SessionChange.decode(message)) {
            bySession.getOrDefault(change.session(), List.of()).forEach(it -> it.sessionChanged(change));
        }
        watches.fire(TreeKeyspace.decodeMessage(message), node);
    }

    /** Clients reconnect and restore their watches, which then report what was missed. */
    @Override
    public void onMessagesLost() {
        open.forEach(FrameOutput::abort);
    }

    /** {@return the reply to a command of four letters} */
    String answer(String word) {
        return FourLetterWords.answer(word, node, open.size(), watches.size());
    }
}
