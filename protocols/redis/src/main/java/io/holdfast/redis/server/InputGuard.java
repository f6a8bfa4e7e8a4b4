package io.holdfast.redis.server;

import io.holdfast.port.ConnectionLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stops a client that occupies a connection without using it: it does not complete a command or does not authenticate
 * in time, or it sends a line without end, which Netty's Redis decoder would keep in memory. Used only by the thread of
 * the connection.
 *
 * <p>An idle client that may send commands stays connected, as with Redis: connection pools and subscribers rely on
 * that.
 */
final class InputGuard extends ChannelInboundHandlerAdapter {
    /** Most bytes without a complete message. Contents of strings are messages as soon as they arrive. */
    static final int MAX_LINE = 64 * 1024;

    /** The time for a command, and for authentication. Enough for a person who types into {@code redis-cli}. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final RequestDecoder requests;
    private final BooleanSupplier isAuthenticated;
    private final ConnectionLimits limits;
    private long unreadBytes;
    private @Nullable ScheduledFuture<?> loginCheck;
    private @Nullable ScheduledFuture<?> commandCheck;

    InputGuard(RequestDecoder requests, BooleanSupplier isAuthenticated, ConnectionLimits limits) {
        this.limits = limits;
        this.requests = requests;
        this.isAuthenticated = isAuthenticated;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (!isAuthenticated.getAsBoolean()) {
            loginCheck = afterTimeout(context, () -> {
                if (!isAuthenticated.getAsBoolean()) {
                    refuse(context, "the client did not authenticate");
                }
            });
        }
        context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        long messagesBefore = requests.messages();
        long bytesBefore = unreadBytes;
        unreadBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        context.fireChannelRead(message);
        if (requests.messages() != messagesBefore) {
            unreadBytes = 0;
        } else if (unreadBytes > MAX_LINE) {
            limits.tooLarge();
            context.fireExceptionCaught(new DecoderException("too big inline request"));
        }
        limits.add(unreadBytes - bytesBefore);
        if (commandCheck == null) {
            checkCommandLater(context);
        }
    }

    /** Starts the time for a command of which only a part has arrived. */
    private void checkCommandLater(ChannelHandlerContext context) {
        commandCheck = null;
        if (!hasPartOfCommand() || !context.channel().isActive()) {
            return;
        }
        long commands = requests.commands();
        boolean wasReading = isReading(context);
        commandCheck = afterTimeout(context, () -> {
            if (hasPartOfCommand() && requests.commands() == commands && wasReading && isReading(context)) {
                refuse(context, "the command did not arrive");
            } else {
                checkCommandLater(context);
            }
        });
    }

    private boolean hasPartOfCommand() {
        return unreadBytes > 0 || requests.isWithinCommand();
    }

    /** The server stops reading while many replies are pending. That time does not count against the client. */
    private static boolean isReading(ChannelHandlerContext context) {
        return context.channel().config().isAutoRead();
    }

    private ScheduledFuture<?> afterTimeout(ChannelHandlerContext context, Runnable check) {
        return context.executor().schedule(check, TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void refuse(ChannelHandlerContext context, String reason) {
        limits.tooSlow();
        context.fireExceptionCaught(new DecoderException(reason + " within " + TIMEOUT.toMillis() + " ms"));
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        cancel(loginCheck);
        cancel(commandCheck);
        context.fireChannelInactive();
    }

    private static void cancel(@Nullable ScheduledFuture<?> check) {
        if (check != null) {
            check.cancel(false);
        }
    }
}
