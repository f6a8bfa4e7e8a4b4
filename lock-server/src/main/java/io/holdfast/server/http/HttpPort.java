package io.holdfast.server.http;

import io.grpc.ServerServiceDefinition;
import io.holdfast.port.NodeMemory;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.net.ClientChannel;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.net.EventLoops;
import io.holdfast.server.net.LimitedServerChannel;
import io.holdfast.server.overload.FairExecutor;
import io.holdfast.server.tls.NodeCertificates;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.handler.timeout.WriteTimeoutHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The HTTP server of a node. Nothing blocks its threads, and a request that waits for a lock needs none. */
public final class HttpPort implements AutoCloseable {
    static final int MAX_LINE_BYTES = 8 << 10;
    static final int MAX_HEADER_BYTES = 16 << 10;

    private static final int THREADS = 2;

    private static final int IDLE_SECONDS = 75;

    /** The connection of a client that reads nothing for this time is closed. */
    private static final int WRITE_TIMEOUT_SECONDS = 60;

    private final EventLoopGroup threads;
    private final List<ExecutorService> executors;
    private final Channel channel;

    /**
     * Where and how to serve.
     *
     * @param listen the address
     * @param maxConnections maximum number of connections; more are closed at once
     * @param maxRequestBytes maximum size of a request body
     * @param requestTimeout how long a client can take to send a request
     */
    public record Options(HostPort listen, int maxConnections, int maxRequestBytes, Duration requestTimeout) {}

    private HttpPort(EventLoopGroup threads, List<ExecutorService> executors, Channel channel) {
        this.threads = threads;
        this.executors = executors;
        this.channel = channel;
    }

    /** {@return the threads that serve the connections} */
    public Iterable<EventExecutor> threads() {
        return threads;
    }

    /**
     * Starts a server.
     *
     * @param options where and how to serve
     * @param services the services of the gRPC API with their interceptors
     * @param statusPages metrics and health
     * @param security TLS and access tokens
     * @throws IOException if the address cannot be used
     */
    public static HttpPort start(
            Options options, List<ServerServiceDefinition> services, StatusPages statusPages, PortSecurity security)
            throws IOException {
        EventLoopGroup threads = EventLoops.create(THREADS, new DefaultThreadFactory("holdfast-http", true));
        ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor();
        ExecutorService jsonThread =
                Executors.newSingleThreadExecutor(new DefaultThreadFactory("holdfast-http-json", true));
        List<ExecutorService> executors = List.of(workers, jsonThread);
        HttpSite site = new HttpSite(
                HttpSite.methods(services),
                new StaticFiles(),
                statusPages,
                security,
                workers,
                new FairExecutor(jsonThread, FairExecutor.processorTime()),
                new FairExecutor(jsonThread, FairExecutor.processorTime()),
                new EventTexts());
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(threads)
                .channelFactory(() -> LimitedServerChannel.create(
                        options.maxConnections(),
                        ClientLimits.Port.HTTP,
                        security.limits(),
                        security.certificates().map(NodeCertificates::httpServerContext)))
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        addHandlers(client, site, options);
                    }
                });
        ChannelFuture bound = bootstrap
                .bind(new InetSocketAddress(
                        options.listen().host(), options.listen().port()))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            executors.forEach(ExecutorService::shutdown);
            var unused = threads.shutdownGracefully();
            throw new IOException("cannot listen on " + options.listen(), bound.cause());
        }
        return new HttpPort(threads, executors, bound.channel());
    }

    private static void addHandlers(Channel client, HttpSite site, Options options) {
        HttpConnection connection = new HttpConnection(site, options.requestTimeout());
        NodeMemory.Account answers =
                connection.counts().account(client, site.security().limits().memory());
        client.attr(HttpConnection.MEMORY).set(new ConnectionMemory(answers, ClientChannel.outputSlices(client)));
        ChannelPipeline handlers = client.pipeline();
        handlers.addLast(new IdleStateHandler(/* observeOutput= */ true, 0, 0, IDLE_SECONDS, TimeUnit.SECONDS))
                .addLast(new WriteTimeoutHandler(WRITE_TIMEOUT_SECONDS))
                .addLast(new ByteCounter(connection, answers))
                .addLast(new StrictRequestDecoder(new HttpDecoderConfig()
                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                        .setMaxHeaderSize(MAX_HEADER_BYTES)))
                .addLast(new HttpResponseEncoder() {
                    @Override
                    protected boolean isContentAlwaysEmpty(HttpResponse response) {
                        return connection.isAnsweringHead() || super.isContentAlwaysEmpty(response);
                    }
                })
                .addLast(new HttpServerKeepAliveHandler())
                .addLast(new BodyLimit(options.maxRequestBytes(), connection))
                .addLast(connection);
    }

    /** {@return the port on which it listens} */
    public int port() {
        return ((InetSocketAddress) channel.localAddress()).getPort();
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        channel.close().syncUninterruptibly();
        executors.forEach(ExecutorService::shutdown);
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Counts the bytes that arrive, and those that wait until the client reads them. */
    private static final class ByteCounter extends ChannelDuplexHandler {
        private final HttpConnection connection;
        private final NodeMemory.Account unsent;

        ByteCounter(HttpConnection connection, NodeMemory.Account unsent) {
            this.connection = connection;
            this.unsent = unsent;
        }

        @Override
        public void channelRead(ChannelHandlerContext client, Object bytes) {
            if (connection.acceptsRequests()) {
                connection.partArrived(((ByteBuf) bytes).readableBytes());
                client.fireChannelRead(bytes);
            } else {
                ReferenceCountUtil.release(bytes);
            }
        }

        @Override
        public void write(ChannelHandlerContext client, Object bytes, ChannelPromise promise) {
            long size = ((ByteBuf) bytes).readableBytes();
            var unused = client.write(bytes, promise.unvoid().addListener(sent -> unsent.add(-size)));
            unsent.add(size);
        }
    }

    /** Collects the body of a request, and refuses a body that is too large. */
    private static final class BodyLimit extends HttpObjectAggregator {
        private final HttpConnection connection;

        BodyLimit(int maxBytes, HttpConnection connection) {
            super(maxBytes, true);
            this.connection = connection;
        }

        private ProblemDetails refuse() {
            connection.counts().tooLarge().increment();
            return ProblemDetails.refusal(
                    HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                    "REQUEST_TOO_LARGE",
                    "the body is too large; it must have at most " + maxContentLength() + " bytes");
        }

        @Override
        protected void handleOversizedMessage(ChannelHandlerContext client, HttpMessage oversized) {
            connection.refuseAndClose(refuse());
        }

        /** Answers clients that ask before they send the body. */
        @Override
        protected @Nullable Object newContinueResponse(
                HttpMessage start, int maxContentLength, ChannelPipeline pipeline) {
            // A response now would be taken for the answer to the previous request. The client sends its body after a
            // short wait anyway. Without a response, a body that is too large is refused like any other.
            if (connection.isBusy()
                    || !connection.acceptsRequests()
                    || start.decoderResult().isFailure()
                    || HttpUtil.getContentLength(start, -1L) > maxContentLength) {
                return null;
            }
            return super.newContinueResponse(start, maxContentLength, pipeline);
        }
    }
}
