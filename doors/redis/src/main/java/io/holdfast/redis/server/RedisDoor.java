package io.holdfast.redis.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.redis.FixedRedisMessagePool;
import io.netty.handler.codec.redis.RedisDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A server for Redis clients. */
public final class RedisDoor implements AutoCloseable {
    /** Enough for a person who types a password into {@code redis-cli}. */
    public static final Duration USUAL_TIMEOUT = Duration.ofSeconds(30);

    private static final int THREADS = 2;

    /** A connection stops reading above the first number of bytes that wait to be sent, until the second is reached. */
    private static final WriteBufferWaterMark OUTPUT = new WriteBufferWaterMark(256 << 10, 4 << 20);

    private final EventLoopGroup threads;
    private final Channel channel;

    private RedisDoor(EventLoopGroup threads, Channel channel) {
        this.threads = threads;
        this.channel = channel;
    }

    /**
     * How to serve.
     *
     * @param address where to listen; port 0 for any free one
     * @param socket creates the socket that accepts connections, and can limit their number
     * @param maxRequestBytes most bytes of one command or transaction
     * @param timeout how long a client can take to complete a command, and to authenticate if it must
     * @param limits is told when a client reaches a limit
     * @param tls encrypts the connections; empty if clients connect without TLS
     */
    public record Options(
            InetSocketAddress address,
            ChannelFactory<? extends ServerChannel> socket,
            int maxRequestBytes,
            Duration timeout,
            LimitListener limits,
            Optional<SslContext> tls) {
        /**
         * Makes options with the usual limits and without TLS.
         *
         * @param address where to listen
         * @return the options
         */
        public static Options at(InetSocketAddress address) {
            return new Options(
                    address, NioServerSocketChannel::new, 1 << 20, USUAL_TIMEOUT, LimitListener.NONE, Optional.empty());
        }
    }

    /**
     * Starts a server.
     *
     * @param options how to serve
     * @param commands returns what runs the commands of a new connection from an address
     * @param subscriptions who receives published messages
     * @return the server, which accepts connections
     * @throws IOException if the address cannot be used
     */
    public static RedisDoor start(
            Options options, Function<SocketAddress, ? extends CommandSubmitter> commands, Subscriptions subscriptions)
            throws IOException {
        EventLoopGroup threads = new NioEventLoopGroup(THREADS, new DefaultThreadFactory("redis", true));
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(threads)
                .channelFactory(options.socket())
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, OUTPUT)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        options.tls().ifPresent(tls -> client.pipeline().addLast(tls.newHandler(client.alloc())));
                        addHandlers(client, options, commands.apply(client.remoteAddress()), subscriptions);
                    }
                });
        ChannelFuture bound = bootstrap.bind(options.address()).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            var unused = threads.shutdownGracefully();
            throw new IOException("cannot listen on " + options.address(), bound.cause());
        }
        return new RedisDoor(threads, bound.channel());
    }

    /** Makes a channel speak the Redis protocol. */
    static void addHandlers(Channel client, Options options, CommandSubmitter commands, Subscriptions subscriptions) {
        BufferAccount account = options.limits().openAccount(client);
        RequestDecoder requests = new RequestDecoder(options.maxRequestBytes(), options.limits(), account);
        client.pipeline()
                .addLast(new InputGuard(requests, options, commands::isAuthenticated, account))
                .addLast(new RedisDecoder(InputGuard.MAX_LINE, FixedRedisMessagePool.INSTANCE, true))
                .addLast(requests)
                .addLast(new ClientConnection(options, commands, subscriptions, account));
    }

    /** {@return the port on which the server listens} */
    public int port() {
        return ((InetSocketAddress) channel.localAddress()).getPort();
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        channel.close().syncUninterruptibly();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
