package io.holdfast.server.net;

import io.holdfast.server.overload.FairExecutor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The socket of a client. A long backlog is read only in the time slices of a fair queue, and so are fewer bytes if
 * many sockets have some. Used only by the thread of the connection.
 *
 * <p>Netty would read up to 1 MiB from each socket in one iteration of its event loop, which can be 10,000 requests.
 * With hundreds of such connections, or thousands with one request each, a renewal would wait for seconds (invariant
 * I11).
 */
public final class ClientChannel extends NioSocketChannel {
    /** Netty handles all requests of one read together. A socket with this many bytes has a backlog. */
    static final int READ_BYTES = 2 << 10;

    /** The most reads in one time slice. They are enough for a long list of renewals. */
    static final int READS_PER_SLICE = 32;

    /** The fair queues of one thread. Each gets one time slice in each iteration of the event loop, so none starves. */
    static final class Queues {
        /** For sockets with many bytes. */
        private final FairExecutor backlogs;

        /** For sockets with a few bytes whose clients have sent a renewal before. */
        private final FairExecutor holders;

        /** For sockets with a few bytes whose clients have sent no renewal. */
        private final FairExecutor others;

        /** For events and large answers. */
        private final FairExecutor output;

        Queues(EventLoop thread, LongSupplier workNanos) {
            backlogs = FairExecutor.onEventLoop(thread, workNanos);
            holders = FairExecutor.onEventLoop(thread, workNanos);
            others = FairExecutor.onEventLoop(thread, workNanos);
            output = FairExecutor.onEventLoop(thread, workNanos);
        }
    }

    private final InputStream input;
    private final Function<EventLoop, Queues> queues;
    private final MemoryGuard.Sender sender;
    private final LongSupplier nanoTime;
    private final StalledOutput stalledOutput;

    /** Whether the socket waits for a time slice or has one. The selector ignores it meanwhile. */
    private boolean needsSlice;

    /** Whether a handler has asked for more bytes since the last time slice began. */
    private boolean isReadRequested;

    /** The calls of {@link #pause} without a {@link #resume}. */
    private int pauses;

    private boolean hasRead;
    private boolean isInSlice;
    private long sliceEndNanos;

    ClientChannel(
            Channel port,
            SocketChannel socket,
            Function<EventLoop, Queues> queues,
            ClientLimits limits,
            PortCounts counts)
            throws IOException {
        super(port, socket);
        this.input = socket.socket().getInputStream();
        this.queues = queues;
        this.sender = limits.memoryGuard().watch(this, this::pause, this::resume);
        this.nanoTime = limits.nanoTime();
        this.stalledOutput = new StalledOutput(this, limits.deadPeers().timeout(), counts.tooSlow());
        // The allocator of gRPC's ports has the same code, so a node compiles only one of Netty's two.
        config().setAllocator(PooledByteBufAllocator.DEFAULT);
        config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(READS_PER_SLICE));
    }

    /** {@return an executor for sending events and large answers, on the thread of a connection of a client} */
    public static Executor outputSlices(Channel connection) {
        return slices(connection, it -> it.output);
    }

    /** {@return an executor for starting further requests that a connection has read already} */
    public static Executor requestSlices(Channel connection) {
        ClientEntry client = ClientEntry.of(connection);
        return slices(connection, it -> client.hasRenewed() || client.isNode() ? it.holders : it.backlogs);
    }

    private static Executor slices(Channel connection, Function<Queues, FairExecutor> queue) {
        Queues ofThread = ((ClientChannel) connection).queues.apply(connection.eventLoop());
        String client = ClientEntry.of(connection).key();
        return task -> queue.apply(ofThread).execute(client, task.getClass(), task);
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer output) throws Exception {
        Object first = output.current();
        long writtenOfFirst = output.currentProgress();
        super.doWrite(output);
        stalledOutput.onWrite(
                output.current() != first || output.currentProgress() != writtenOfFirst, !output.isEmpty());
    }

    @Override
    protected void doClose() throws Exception {
        stalledOutput.onClose();
        super.doClose();
    }

    @Override
    protected int doReadBytes(ByteBuf buffer) throws Exception {
        if (pauses > 0 || (isInSlice ? nanoTime.getAsLong() - sliceEndNanos >= 0 : mustWaitForSlice())) {
            return 0;
        }
        hasRead = true;
        int bytes = super.doReadBytes(buffer);
        sender.received(Math.max(0, bytes));
        return bytes;
    }

    /**
     * The connection of another node never waits, because that node has already ordered the requests of its clients.
     */
    private boolean mustWaitForSlice() {
        ClientEntry client = ClientEntry.of(this);
        if (needsSlice || client.isNode()) {
            return needsSlice;
        }
        Queues ofThread = queues.apply(eventLoop());
        FairExecutor shortReads = client.hasRenewed() ? ofThread.holders : ofThread.others;
        int bytes = unreadBytes();
        if (bytes >= READ_BYTES) {
            // A client with many callers sends a few KiB at a time. Queuing each of these would cost several system
            // calls.
            if (bytes >= READ_BYTES * READS_PER_SLICE / 4 || !ofThread.backlogs.tryRunNow()) {
                waitForSlice(ofThread.backlogs, client.key(), bytes);
            }
        } else if (hasRead && !shortReads.tryRunNow()) {
            // The first read does not wait, because a new connection keeps its place in the handshake queue until then.
            // Short reads cost about the same, so only their principal can tell one quiet client from thousands of busy
            // ones.
            waitForSlice(shortReads, client.principal(), bytes);
        }
        return needsSlice;
    }

    private void waitForSlice(FairExecutor queue, String client, int bytes) {
        needsSlice = true;
        isReadRequested = true;
        clearReadPending();
        queue.execute(client, Integer.highestOneBit(bytes), this::runSlice);
    }

    private int unreadBytes() {
        try {
            return input.available();
        } catch (IOException e) {
            return 0; // the next read reports it
        }
    }

    private void runSlice() {
        if (!isActive()) {
            return;
        }
        isReadRequested = false;
        isInSlice = true;
        sliceEndNanos = nanoTime.getAsLong() + FairExecutor.TIME_SLICE.toNanos();
        try {
            unsafe().read();
        } finally {
            isInSlice = false;
        }
        needsSlice = false;
        int bytes = pauses == 0 && isReadRequested ? unreadBytes() : 0;
        if (bytes >= READ_BYTES) {
            waitForSlice(
                    queues.apply(eventLoop()).backlogs, ClientEntry.of(this).key(), bytes);
        } else if (isReadRequested) {
            unsafe().beginRead();
        }
    }

    /** Reads nothing until {@link #resume}, also if a handler asks for it. */
    void pause() {
        pauses++;
        isReadRequested = true;
        clearReadPending();
    }

    void resume() {
        if (--pauses == 0 && !needsSlice && isReadRequested && isActive()) {
            unsafe().beginRead();
        }
    }

    @Override
    protected void doBeginRead() throws Exception {
        if (needsSlice || pauses > 0) {
            isReadRequested = true;
        } else {
            super.doBeginRead();
        }
    }
}
