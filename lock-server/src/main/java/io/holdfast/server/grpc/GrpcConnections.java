package io.holdfast.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.holdfast.door.ConnectionBuffers;
import io.holdfast.server.net.ClientConnectionMemory;
import io.holdfast.server.net.PortCounts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Gives each connection of the gRPC port its {@link ClientConnectionMemory}. gRPC cannot close a connection or drop its
 * unsent responses, so this finds the channel of Netty by its addresses. Thread safe.
 */
final class GrpcConnections extends ServerTransportFilter {
    private final ConnectionBuffers answers;
    private final PortCounts counts;
    private final Map<Ends, ConnectionBuffers.Account> accounts = new ConcurrentHashMap<>();

    private record Ends(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    GrpcConnections(ConnectionBuffers answers, PortCounts counts) {
        this.answers = answers;
        this.counts = counts;
    }

    /** {@return the socket, whose connections now get accounts} */
    ServerChannel acceptFrom(ServerChannel socket) {
        socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object accepted) {
                Channel client = (Channel) accepted;
                Ends ends = new Ends(client.localAddress(), client.remoteAddress());
                ConnectionBuffers.Account account = counts.account(client, answers);
                accounts.put(ends, account);
                var unused = client.closeFuture().addListener(closed -> accounts.remove(ends, account));
                context.fireChannelRead(accepted);
            }
        });
        return socket;
    }

    @Override
    public Attributes transportReady(Attributes connection) {
        ConnectionBuffers.Account account = accounts.get(new Ends(
                connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return account == null
                ? connection // it is closed already
                : connection.toBuilder()
                        .set(ClientConnectionMemory.KEY, new ClientConnectionMemory(account))
                        .build();
    }

    /**
     * Counts the connections that end before their handshake. gRPC does not tell whether its time limit was the reason.
     */
    @Override
    public void transportTerminated(@Nullable Attributes ofHandshake) {
        if (ofHandshake == null) {
            counts.tooSlow().increment();
        }
    }
}
