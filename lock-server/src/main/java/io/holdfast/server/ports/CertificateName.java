package io.holdfast.server.ports;

import io.holdfast.server.access.AccessControl;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.Optional;

/** Reads the common name of a client's certificate once, before the first request of its connection. */
final class CertificateName extends ChannelInboundHandlerAdapter {
    private volatile Optional<String> name = Optional.empty();

    /** {@return the name; empty before the handshake, or without a certificate} Any thread can call this. */
    Optional<String> get() {
        return name;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            name = AccessControl.commonName(
                    context.pipeline().get(SslHandler.class).engine().getSession());
        }
        context.fireUserEventTriggered(event);
    }
}
