package io.holdfast.etcd.server;

import io.holdfast.core.model.Bytes;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortContext;
import io.holdfast.port.RequestTurns;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Serves the etcd clients of one node. */
final class OpenEtcdPort implements OpenPort {
    private final PortContext node;
    private final LongSupplier nanoTime;
    private final ClusterAnswers cluster;
    private final RequestTurns largeRequests = new RequestTurns();
    private final Map<EventLoop, KeyWatches> watchesByThread = new ConcurrentHashMap<>();

    /** Each open connection, and what completes when it is closed. */
    private final Map<EtcdConnection, CompletableFuture<Void>> connections = new ConcurrentHashMap<>();

    OpenEtcdPort(PortContext node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
        this.cluster = new ClusterAnswers(node);
    }

    @Override
    public void serve(Channel channel, PortClient client) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            // gRPC clients require that the handshake names HTTP/2. An empty text continues without a protocol.
            tls.engine()
                    .setHandshakeApplicationProtocolSelector((engine, offered) -> Stream.of("h2", "http/1.1")
                            .filter(offered::contains)
                            .findFirst()
                            .orElse(""));
        }
        KeyWatches watches = watchesByThread.computeIfAbsent(channel.eventLoop(), it -> new KeyWatches(node, it));
        EtcdConnection connection = new EtcdConnection(node, watches, cluster, channel, client, tls != null, nanoTime);
        connection.limits().activity().leaveWith(connection::stop);
        CompletableFuture<Void> closed = new CompletableFuture<>();
        connections.put(connection, closed);
        var unused = channel.closeFuture().addListener(done -> {
            connections.remove(connection);
            closed.complete(null);
        });
        channel.pipeline().addLast(new ProtocolDetector(connection, largeRequests));
    }

    @Override
    public CompletionStage<Void> drain() {
        connections.keySet().forEach(it -> it.thread().execute(it::stop));
        return CompletableFuture.allOf(connections.values().toArray(CompletableFuture[]::new));
    }

    @Override
    public boolean hasSubscribers() {
        return watchesByThread.values().stream().anyMatch(KeyWatches::hasWatches);
    }

    @Override
    public void onMessage(Bytes revision) {
        watchesByThread.values().forEach(KeyWatches::onRevision);
    }

    /** Watches read the history, so they lose nothing. */
    @Override
    public void onMessagesLost() {
        watchesByThread.values().forEach(KeyWatches::onRevision);
    }
}
