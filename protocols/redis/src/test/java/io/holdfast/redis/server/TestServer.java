package io.holdfast.redis.server;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/** Serves the Redis protocol on a free port of the loopback interface, without a node. */
public final class TestServer implements AutoCloseable {
    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final Channel socket;

    public TestServer(int maxRequestBytes, CommandSubmitter commands, Subscriptions subscriptions) {
        socket = new ServerBootstrap()
                .group(threads)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        RedisConnections.addHandlers(client, maxRequestBytes, unlimited(), commands, subscriptions);
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
    }

    public int port() {
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    @Override
    public void close() {
        socket.close().syncUninterruptibly();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    static ConnectionLimits unlimited() {
        NodeMemory.Account account = NodeMemory.unlimited();
        return () -> account;
    }
}
