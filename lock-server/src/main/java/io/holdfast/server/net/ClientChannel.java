package io.holdfast.server.net;

import io.holdfast.door.TimeSlices;
import io.holdfast.server.overload.FairExecutor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.SocketChannel;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The socket of a client. A backlog is read only in {@link TimeSlices}, and so are a few bytes if many sockets have
 * some. Used only by the thread of the connection.
 *
 * <p>Netty would read up to 1 MiB from each socket in one iteration of its event loop, which can be 10,000 requests.
 * With hundreds of such connections, or thousands with one request each, a renewal would wait for seconds (invariant
 * I11).
 */
final class ClientChannel extends NioSocketChannel {
    /** Netty handles all requests of one read together. A socket with this many bytes has a backlog. */
    static final int READ_BYTES = 2 << 10;

    /** The most reads in one time slice. They are enough for a long list of renewals. */
    static final int READS_PER_SLICE = 32;

    /**
     * The time slices of one port. The three queues have equal parts of each iteration, so none starves.
     *
     * @param ofBacklogs for sockets with many bytes
     * @param ofHolders for sockets with a few bytes whose clients have sent a renewal before
     * @param ofOthers for the other sockets with a few bytes
     */
    record ReadSlices(TimeSlices ofBacklogs, TimeSlices ofHolders, TimeSlices ofOthers) {
        static final int SOCKETS_PER_ITERATION = 16;

        ReadSlices(LongSupplier nanoTime) {
            this(queue(nanoTime), queue(nanoTime), queue(nanoTime));
        }

        private static TimeSlices queue(LongSupplier nanoTime) {
            return new TimeSlices(SOCKETS_PER_ITERATION, FairExecutor.TIME_SLICE.toNanos(), nanoTime);
        }
    }

    private final InputStream input;
    private final ReadSlices slices;
    private final MemoryGuard.Sender sender;
    private final LongSupplier nanoTime;

    /** Whether the socket waits for a time slice or has one. The selector ignores it meanwhile. */
    private boolean needsSlice;

    /** Whether a handler has asked for more bytes since the last time slice began. */
    private boolean isReadRequested;

    /** The calls of {@link #pause} without a {@link #resume}. */
    private int pauses;

    private boolean hasRead;
    private boolean isInSlice;
    private long sliceEndNanos;

    ClientChannel(Channel port, SocketChannel socket, ReadSlices slices, ClientLimits limits) throws IOException {
        super(port, socket);
        this.input = socket.socket().getInputStream();
        this.slices = slices;
        this.sender = limits.memoryGuard().watch(this, this::pause, this::resume);
        this.nanoTime = limits.nanoTime();
        config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(READS_PER_SLICE));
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
        TimeSlices shortReads = client.hasRenewed() ? slices.ofHolders : slices.ofOthers;
        if (hasManyBytes()) {
            waitForSlice(slices.ofBacklogs, () -> runSlice(true));
        } else if (hasRead && !shortReads.tryRunNow(eventLoop())) {
            // The first read does not wait, because a new connection keeps its place in the handshake queue until then.
            waitForSlice(shortReads, () -> runSlice(false));
        }
        return needsSlice;
    }

    private void waitForSlice(TimeSlices queue, BooleanSupplier slice) {
        needsSlice = true;
        isReadRequested = true;
        clearReadPending();
        queue.add(eventLoop(), slice);
    }

    private boolean hasManyBytes() {
        try {
            return input.available() >= READ_BYTES;
        } catch (IOException e) {
            return false; // the next read reports it
        }
    }

    /** {@return whether the socket needs a further slice} */
    private boolean runSlice(boolean canContinue) {
        if (!isActive()) {
            return false;
        }
        isReadRequested = false;
        isInSlice = true;
        sliceEndNanos = nanoTime.getAsLong() + FairExecutor.TIME_SLICE.toNanos();
        try {
            unsafe().read();
        } finally {
            isInSlice = false;
        }
        needsSlice = canContinue && pauses == 0 && isReadRequested && hasManyBytes();
        if (!needsSlice && isReadRequested) {
            unsafe().beginRead();
        }
        return needsSlice;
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
