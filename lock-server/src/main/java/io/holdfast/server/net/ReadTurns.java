package io.holdfast.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Limits the bytes that one connection reads before the others of its thread have their turn (invariant I8).
 *
 * <p>Netty reads up to 1 MiB in a turn, which can be 10,000 requests. With hundreds of such connections, a renewal
 * would wait for many seconds. So if many connections are busy, their turns are short, and only some of them get a turn
 * in each pass. Bytes say little about work, so their turns also end when the pass has taken some time. A connection
 * that sends little is read in each pass. One that was idle has saved bytes, so that a list of renewals needs one turn.
 */
final class ReadTurns extends AdaptiveRecvByteBufAllocator {
    /** The busy connections share this many bytes in one pass of their thread over its sockets. */
    static final int PASS_BYTES = 32 << 10;

    /** The shortest turn. A connection that reads this much counts as busy. */
    static final int MIN_TURN_BYTES = 1 << 10;

    /** In one pass, 16 busy connections get a turn, or a sixteenth of them if that is more. */
    static final int TURNS_PER_PASS = 16;

    /** After this time, the remaining busy connections of a pass wait for the next one. */
    static final long MAX_PASS_NANOS = Duration.ofMillis(10).toNanos();

    /** A connection saves this much in two idle seconds. */
    static final int MAX_SAVED_BYTES = 64 << 10;

    private static final long NANOS_PER_SAVED_BYTE = Duration.ofSeconds(2).toNanos() / MAX_SAVED_BYTES;

    /** Netty handles all requests of one read at once. With small reads, a turn can end when its time is over. */
    static final int MAX_READ_BYTES = 2 << 10;

    /** A new connection waits like a busy one for this time, because hundreds can begin their floods together. */
    private static final long NEW_NANOS = Duration.ofSeconds(1).toNanos();

    private static final ThreadLocal<Pass> PASS = ThreadLocal.withInitial(Pass::new);

    private final Channel connection;
    private final MemoryGuard.Sender sender;
    private final LongSupplier nanoTime;

    ReadTurns(Channel connection, MemoryGuard.Sender sender, LongSupplier nanoTime) {
        this.connection = connection;
        this.sender = sender;
        this.nanoTime = nanoTime;
        maxMessagesPerRead(MAX_SAVED_BYTES / MAX_READ_BYTES);
    }

    /** Counts the busy connections of one thread, and gives each the pass of its next turn. */
    private static final class Pass {
        long number;
        int busy;
        int busyBefore;
        int bytes;

        /** The time of the turns of busy connections, and whether it has kept one of them from its turn. */
        long nanos;

        boolean isCut;

        /** The time of the turns with saved bytes, which has the same limit. */
        long savedNanos;

        private long lastPlanned;
        private int turnsOfLastPlanned;

        int crowd() {
            return Math.max(busy + 1, busyBefore);
        }

        long planTurn() {
            if (lastPlanned <= number || turnsOfLastPlanned >= Math.max(TURNS_PER_PASS, crowd() / TURNS_PER_PASS)) {
                lastPlanned = Math.max(lastPlanned, number) + 1;
                turnsOfLastPlanned = 0;
            }
            turnsOfLastPlanned++;
            return lastPlanned;
        }

        void end() {
            number += isCut ? 0 : 1; // the connections that have missed their turn come first
            isCut = false;
            nanos = 0;
            savedNanos = 0;
            busyBefore = busy;
            busy = 0;
            bytes = 0;
        }
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has deprecated the type that its own interface returns
    public Handle newHandle() {
        return new DelegatingHandle(super.newHandle()) {
            private final long openedNanos = nanoTime.getAsLong();
            private long nextPass;

            /** With 0, Netty reads nothing, and finds the socket again in the next pass. */
            private int turnBytes;

            private int readBytes;
            private boolean wasBusy;
            private boolean isOverTime;
            private long startNanos;

            /** Whether the last turn has read all bytes. */
            private boolean isIdle;

            private int savedBytes;
            private boolean usesSaved;

            @Override
            public void reset(ChannelConfig config) {
                super.reset(config);
                Pass pass = PASS.get();
                boolean hasTurn = pass.number >= nextPass;
                long now = nanoTime.getAsLong();
                if (hasTurn && (wasBusy || now - openedNanos < NEW_NANOS) && pass.nanos >= MAX_PASS_NANOS) {
                    pass.isCut = true;
                    hasTurn = false;
                }
                turnBytes = hasTurn ? Math.max(MIN_TURN_BYTES, (PASS_BYTES - pass.bytes) / pass.crowd()) : 0;
                readBytes = 0;
                isOverTime = false;
                if (isIdle) {
                    savedBytes = Math.clamp(savedBytes + (now - startNanos) / NANOS_PER_SAVED_BYTE, 0, MAX_SAVED_BYTES);
                }
                startNanos = now;
                usesSaved = savedBytes > Math.max(turnBytes, MIN_TURN_BYTES) && pass.savedNanos < MAX_PASS_NANOS;
                turnBytes = usesSaved ? savedBytes : turnBytes;
            }

            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                return allocator.ioBuffer(Math.min(MAX_READ_BYTES, turnBytes - readBytes));
            }

            @Override
            public void lastBytesRead(int bytes) {
                super.lastBytesRead(bytes);
                readBytes += Math.max(0, bytes);
            }

            @Override
            public boolean continueReading() {
                if (readBytes >= turnBytes || !super.continueReading()) {
                    return false;
                }
                isOverTime = nanoTime.getAsLong() - startNanos >= MAX_PASS_NANOS;
                return !isOverTime;
            }

            @Override
            public void readComplete() {
                super.readComplete();
                sender.received(readBytes);
                savedBytes = Math.max(0, savedBytes - readBytes);
                isIdle = readBytes < turnBytes && !isOverTime;
                wasBusy = turnBytes == 0 || readBytes >= MIN_TURN_BYTES;
                if (wasBusy) {
                    Pass pass = PASS.get();
                    long took = turnBytes == 0 ? 0 : nanoTime.getAsLong() - startNanos;
                    pass.nanos += took;
                    pass.savedNanos += usesSaved ? took : 0;
                    nextPass = turnBytes == 0 ? nextPass : pass.planTurn();
                    pass.bytes += readBytes;
                    if (pass.busy++ == 0) {
                        connection.eventLoop().execute(pass::end); // tasks run after a pass
                    }
                }
            }
        };
    }
}
