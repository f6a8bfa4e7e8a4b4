package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.port.PortClient;
import io.holdfast.port.RequestClass;
import io.holdfast.zookeeper.tree.SessionChange;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection: reads its frames, does its handshake, and closes it if it is silent. Only the thread of the
 * connection uses it.
 */
final class KeeperConnection extends ChannelInboundHandlerAdapter {
    static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

    private static final int MAX_HANDSHAKE_BYTES = 1_024;

    /** ZooKeeper's limit. Clients restore their watches in frames of more than 128 KiB. */
    private static final int MAX_FRAME_BYTES = (1 << 20) - 1;

    /** While its output is full, a connection collects this much input, so that it notices the pings of its client. */
    private static final int READ_AHEAD_BYTES = 64 << 10;

    private final KeeperConnections port;
    private final Channel channel;
    private final PortClient client;
    private final FrameInput input;
    private final FrameOutput output;

    private boolean hasFirstFrame;

    /** The number that the handshake has given to this connection. */
    private long number;

    /** The last change of the session, which can arrive before the result of the handshake. */
    private @Nullable SessionChange lastChange;

    private @Nullable SessionRequests requests;
    private @Nullable Future<?> silenceCheck;

    KeeperConnection(KeeperConnections port, Channel channel, PortClient client, FrameOutput output) {
        this.port = port;
        this.channel = channel;
        this.client = client;
        this.input = new FrameInput(channel.alloc(), client.limits());
        this.output = output;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        closeIfSilentFor(HANDSHAKE_TIMEOUT.toNanos());
    }

    private void closeIfSilentFor(long timeoutNanos) {
        cancelSilenceCheck();
        long silentNanos = output.nanosSinceRenewal();
        // A client that still receives old replies does not notice the silence, and needs time to reconnect.
        long earlyNanos = timeoutNanos / 3 * 2;
        long leftNanos = (silentNanos < earlyNanos || !channel.isWritable() ? earlyNanos : timeoutNanos) - silentNanos;
        if (leftNanos > 0) {
            silenceCheck =
                    channel.eventLoop().schedule(() -> closeIfSilentFor(timeoutNanos), leftNanos, TimeUnit.NANOSECONDS);
        } else {
            client.limits().tooSlow();
            output.reset();
        }
    }

    private void cancelSilenceCheck() {
        if (silenceCheck != null) {
            silenceCheck.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        input.add((ByteBuf) bytes);
        readFrames();
        if (!channel.isWritable()) {
            keepSession();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (channel.isWritable()) {
            output.flushLater();
            output.later(this::keepSession);
        }
        output.later(this::readFrames);
    }

    /** A full output stops the requests and the pings behind them. The client is alive while it sends or receives. */
    private void keepSession() {
        if (requests != null && output.needsRenewalSoon()) {
            requests.keepSession();
        }
    }

    /** Closes this connection if the session has left it. Any thread can call this. */
    void sessionChanged(SessionChange change) {
        output.later(() -> {
            lastChange = change;
            if (requests != null && change.displaces(number)) {
                output.reset();
            }
        });
    }

    private boolean canRead() {
        return !output.isEnded() && channel.isWritable() && (requests == null ? !hasFirstFrame : requests.hasRoom());
    }

    private void readFrames() {
        try {
            while (canRead() && readFrame()) {
                hasFirstFrame = true;
            }
        } catch (TooLongFrameException | IllegalArgumentException e) {
            output.abort(); // no reply is possible without an xid; the session stays
        }
        input.compact();
        // A connection that does not read would not notice that its client has left.
        int readAhead = requests == null || channel.isWritable() ? MAX_HANDSHAKE_BYTES : READ_AHEAD_BYTES;
        channel.config().setAutoRead(canRead() || input.size() < readAhead);
    }

    private boolean readFrame() {
        if (requests != null) {
            Optional<String> frame = input.next(MAX_FRAME_BYTES);
            frame.ifPresent(requests::receive);
            return frame.isPresent();
        }
        Optional<String> word = input.word();
        if (word.isPresent()) {
            word.filter(FourLetterWords.UNSUPPORTED::contains)
                    .ifPresent(client.limits().activity()::recordUnsupported);
            String answer = word.get().equals("cons") ? FourLetterWords.connections(client) : port.answer(word.get());
            client.limits().add(answer.length()); // until the connection is closed
            var unused = channel.writeAndFlush(Unpooled.copiedBuffer(answer, ISO_8859_1))
                    .addListener(ChannelFutureListener.CLOSE);
            return true;
        }
        Optional<String> frame = input.next(MAX_HANDSHAKE_BYTES);
        frame.map(it -> ConnectRequest.read(it, port.settings)).ifPresent(request -> {
            // Before the handshake, so that a change of the session in between is not missed.
            port.subscribe(request.session(), this, channel);
            startHandshake(request);
        });
        return frame.isPresent();
    }

    private void startHandshake(ConnectRequest request) {
        if (!client.knowsPermissions()) {
            output.abort(); // invariant I9; the client tries the next node
            return;
        }
        long startNanos = port.nanoTime.getAsLong();
        boolean isAdmitted = client.caller().isPresent();
        SessionStep step = request.toStep(isAdmitted, port.isAfterRestore(request.seenZxid()));
        Consumer<SessionStep.Result> receiver = result -> output.later(() -> endHandshake(request, startNanos, result));
        if (isAdmitted) {
            var unused = client.submit(caller -> new TreeCommand.Steps(List.of(step)).encode(), RequestClass.OTHER)
                    .whenComplete((reply, unknown) -> receiver.accept(
                            SessionBatches.results(reply).stream().findFirst().orElse(SessionStep.Result.REFUSED)));
        } else {
            port.batches.add(waitedMillis -> step, receiver);
        }
    }

    private void endHandshake(ConnectRequest request, long startNanos, SessionStep.Result result) {
        if (!channel.isActive()) {
            return;
        }
        if (!result.isLive()) {
            // Any reply without a session means that it has expired. After a refusal, the client must try again.
            if (result.equals(SessionStep.Result.EXPIRED)) {
                output.send(request.reply(result).toString());
            }
            output.end();
            return;
        }
        number = result.connection();
        if (lastChange != null && lastChange.displaces(number)) {
            output.abort();
            return;
        }
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(result.timeoutMillis());
        long nowNanos = port.nanoTime.getAsLong();
        if (!request.isNewSession() && nowNanos - startNanos > timeoutNanos / 4) {
            startHandshake(request); // the reply would promise more time than the session may have left
            return;
        }
        // A new session holds nothing yet, and its first request renews it.
        output.renewed(request.isNewSession() ? nowNanos : startNanos);
        output.setTimeout(timeoutNanos);
        output.send(request.reply(result).toString());
        requests = new SessionRequests(port, client, output, request, number, this::readFrames);
        output.checkNotifications(requests::hasPermissions);
        closeIfSilentFor(timeoutNanos);
        readFrames();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        output.abort();
        cancelSilenceCheck();
        input.release();
        if (requests != null) {
            requests.close();
        }
    }

    /** The connection has failed, or TLS has refused the client. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        output.abort();
    }
}
