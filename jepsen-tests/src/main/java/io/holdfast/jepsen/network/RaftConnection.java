package io.holdfast.jepsen.network;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A connection to the Raft port of a node, on which single replies can be lost, delayed or repeated.
 *
 * <p>The node first sends four bytes. Then each side sends messages, each with its length in the four bytes before it.
 * The node answers one request after the other. While a request arrives slowly, it also sends empty messages.
 */
final class RaftConnection extends Connection {
    static final int GREETING_BYTES = 4;

    /** What happens to the replies that have not arrived yet, in the order of their requests. */
    private final Queue<ReplyFault> faults = new ConcurrentLinkedQueue<>();

    private final Supplier<Optional<RequestCopies>> copies;

    RaftConnection(NetworkPath path, Socket client, Socket server, Supplier<Optional<RequestCopies>> copies) {
        super(path, client, server);
        this.copies = copies;
    }

    @Override
    void forwardRequests(Socket from, Socket to, Gate there, Gate back) throws IOException, InterruptedException {
        DataInputStream in = buffered(from);
        for (byte[] frame = frame(in); frame.length > 0; frame = frame(in)) {
            ReplyFaults chosen = back.replyFaults();
            ReplyFault fault = chosen == ReplyFaults.NONE
                    ? ReplyFault.NONE // saves the time to parse the request
                    : chosen.next(PeerRequest.of(frame, Integer.BYTES));
            faults.add(fault);
            Optional<RequestCopies> keeper = copies.get();
            if (keeper.isPresent()) {
                keeper.get().add(path(), frame);
            }
            send(to, frame, frame.length, there);
            if (fault.kind() == ReplyFault.Kind.REPEATED) {
                send(to, frame, frame.length, there);
            }
        }
    }

    @Override
    void forwardReplies(Socket from, Socket to, Gate back) throws IOException, InterruptedException {
        DataInputStream in = buffered(from);
        byte[] greeting = in.readNBytes(GREETING_BYTES);
        send(to, greeting, greeting.length, back);
        for (byte[] frame = reply(in, to, back); frame.length > 0; frame = reply(in, to, back)) {
            ReplyFault fault = faults.remove();
            if (fault.kind() != ReplyFault.Kind.NONE) {
                back.countDisturbance();
            }
            switch (fault.kind()) {
                case NONE -> send(to, frame, frame.length, back);
                case LOST -> {}
                case CUT_OFF -> {
                    reset();
                    return;
                }
                case LATE -> {
                    TimeUnit.MILLISECONDS.sleep(fault.delayMillis());
                    send(to, frame, frame.length, back);
                }
                case REPEATED -> {
                    byte[] second = reply(in, to, back);
                    send(to, second, second.length, back);
                }
            }
        }
    }

    /** Forwards the empty messages before the next reply, and reads that. */
    private byte[] reply(DataInputStream in, Socket to, Gate back) throws IOException, InterruptedException {
        byte[] frame = frame(in);
        while (frame.length == Integer.BYTES) {
            send(to, frame, frame.length, back);
            frame = frame(in);
        }
        return frame;
    }

    private static DataInputStream buffered(Socket from) throws IOException {
        return new DataInputStream(new BufferedInputStream(from.getInputStream()));
    }

    /** Reads the next message with its length. Returns an empty array if the connection has ended. */
    private static byte[] frame(DataInputStream in) throws IOException {
        byte[] head = in.readNBytes(Integer.BYTES);
        if (head.length < Integer.BYTES) {
            return new byte[0];
        }
        int length = ByteBuffer.wrap(head).getInt();
        byte[] frame = new byte[Integer.BYTES + length];
        System.arraycopy(head, 0, frame, 0, Integer.BYTES);
        if (in.readNBytes(frame, Integer.BYTES, length) < length) {
            throw new EOFException("the connection ended within a message");
        }
        return frame;
    }
}
