package io.holdfast.redis.server;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortContext;
import io.holdfast.redis.failover.NodeReplication;
import io.holdfast.redis.failover.Sentinel;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.netty.channel.Channel;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.redis.FixedRedisMessagePool;
import io.netty.handler.codec.redis.RedisDecoder;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Serves the Redis clients of one node, and tells them about published messages and released locks. */
final class RedisConnections implements OpenPort {
    /** A connection stops reading above the second number of bytes that wait to be sent, until the first is reached. */
    private static final WriteBufferWaterMark OUTPUT = new WriteBufferWaterMark(256 << 10, 4 << 20);

    private static final long SENTINEL_MILLIS = 200;

    private final Subscriptions subscriptions = new Subscriptions();
    private final int maxRequestBytes;
    private final Optional<String> password;

    private final PortContext node;
    private final Optional<Sentinel> sentinel;

    RedisConnections(int maxRequestBytes, Optional<String> password, PortContext node, Optional<Sentinel> sentinel) {
        this.node = node;
        this.sentinel = sentinel;
        sentinel.ifPresent(it -> {
            var unused = node.timer()
                    .scheduleWithFixedDelay(
                            () -> it.poll(subscriptions::publish),
                            SENTINEL_MILLIS,
                            SENTINEL_MILLIS,
                            TimeUnit.MILLISECONDS);
        });
        this.maxRequestBytes = maxRequestBytes;
        this.password = password;
    }

    @Override
    public void serve(Channel channel, PortClient client) {
        addHandlers(
                channel,
                maxRequestBytes,
                client.limits(),
                new RedisClient(client, password, new NodeReplication(node.cluster(), node.timer(), sentinel)),
                subscriptions);
    }

    /** Makes a channel speak the Redis protocol, with at most this many bytes in one command or transaction. */
    static void addHandlers(
            Channel channel,
            int maxRequestBytes,
            ConnectionLimits limits,
            CommandSubmitter commands,
            Subscriptions subscriptions) {
        RequestDecoder requests = new RequestDecoder(maxRequestBytes, limits);
        channel.config().setWriteBufferWaterMark(OUTPUT);
        channel.pipeline()
                .addLast(new InputGuard(requests, commands::isAuthenticated, limits))
                .addLast(new RedisDecoder(InputGuard.MAX_LINE, FixedRedisMessagePool.INSTANCE, true))
                .addLast(requests)
                .addLast(new ClientConnection(maxRequestBytes, commands, subscriptions, limits));
    }

    @Override
    public boolean hasSubscribers() {
        return subscriptions.hasSubscribers();
    }

    @Override
    public void onMessage(Bytes encoded) {
        KeyspaceMessage message = KeyspaceMessage.decode(encoded);
        if (!(message instanceof KeyspaceMessage.Published it
                && sentinel.isPresent()
                && Sentinel.isOwnChannel(it.channel()))) {
            subscriptions.deliver(message);
        }
    }

    @Override
    public void onMessagesLost() {
        subscriptions.messagesLost();
    }

    @Override
    public void onEvents(List<Event> events) {
        if (subscriptions.hasLockWaits()) {
            for (Event event : events) {
                if (event instanceof Event.HoldEnded ended) {
                    subscriptions.released(ReplicatedKeyspace.key(ended.name()));
                }
            }
        }
    }
}
