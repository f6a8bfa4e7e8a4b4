package io.holdfast.zookeeper.server;

import io.holdfast.core.model.Bytes;
import io.holdfast.door.DoorClient;
import io.holdfast.door.DoorContext;
import io.holdfast.door.OpenDoor;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import io.netty.channel.Channel;
import io.netty.channel.WriteBufferWaterMark;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Serves the ZooKeeper clients of one node, and has what their connections share. Thread safe.
 *
 * <p>Each request, also a read, is a command in the log. Replies and changes arrive in log order, so a watch starts
 * exactly at the read that sets it, and its notification is sent before any reply that shows the change.
 */
final class KeeperConnections implements OpenDoor {
    /** A connection stops reading above the second number of bytes that wait to be sent, until the first is reached. */
    private static final WriteBufferWaterMark OUTPUT = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /**
     * Guards the watches, and is held while a reply or a change is handled. A connection also holds it from submitting
     * a command until it listens for the reply. Otherwise a quick reply could be handled after later changes.
     */
    final Object logOrder = new Object();

    final WatchTable watches = new WatchTable();
    final DoorContext node;
    final SessionBatches batches;
    final int maxRequestBytes;
    final LongSupplier nanoTime;

    private final Set<FrameOutput> open = ConcurrentHashMap.newKeySet();

    KeeperConnections(DoorContext node, int maxRequestBytes, LongSupplier nanoTime) {
        this.node = node;
        this.batches = new SessionBatches(node, nanoTime);
        this.maxRequestBytes = maxRequestBytes;
        this.nanoTime = nanoTime;
    }

    @Override
    public void serve(Channel channel, DoorClient client) {
        client.replyInLogOrder();
        FrameOutput output = new FrameOutput(channel, client.limits(), nanoTime);
        open.add(output);
        var unused = channel.closeFuture().addListener(closed -> open.remove(output));
        channel.config().setWriteBufferWaterMark(OUTPUT);
        channel.pipeline().addLast(new KeeperConnection(this, channel, client, output));
    }

    @Override
    public boolean hasSubscribers() {
        return !open.isEmpty();
    }

    @Override
    public void onMessage(Bytes message) {
        List<ZnodeEvent> events = TreeKeyspace.decodeMessage(message);
        synchronized (logOrder) {
            events.forEach(watches::fire);
        }
    }

    /** Clients reconnect and restore their watches, which then report what was missed. */
    @Override
    public void onMessagesLost() {
        open.forEach(FrameOutput::abort);
    }

    /** {@return the answer to a command of four letters} */
    String answer(String word) {
        return FourLetterWords.answer(word, node, open.size(), watches.size());
    }
}
