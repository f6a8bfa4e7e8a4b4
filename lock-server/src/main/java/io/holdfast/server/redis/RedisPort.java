package io.holdfast.server.redis;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.redis.keyspace.Keyspace.PublishedMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.server.LimitListener;
import io.holdfast.redis.server.RedisDoor;
import io.holdfast.redis.server.Subscriptions;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.grpc.access.AccessControl;
import io.holdfast.server.grpc.access.ClientLimits;
import io.holdfast.server.grpc.access.LimitedServerChannel;
import io.holdfast.server.grpc.access.PortCounts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The port of a node for Redis clients, if its configuration has one. Tells the clients of this node about published messages and released locks. */
public final class RedisPort implements AutoCloseable {
    /** What a log entry needs besides a command. */
    private static final int ENTRY_OVERHEAD = 1 << 10;

    private final Subscriptions subscriptions = new Subscriptions();
    private volatile @Nullable RedisDoor door;

    /**
     * Starts to listen, unless Redis clients are switched off.
     *
     * @param config the configuration of the node
     * @param tls encrypts the connections; empty if they are not encrypted
     * @param endpoint executes the commands
     * @param access checks access tokens and permissions
     * @throws IOException if the password file or the address cannot be used
     */
    public void open(ServerConfig config, Optional<SslContext> tls, RedisEndpoint endpoint, AccessControl access)
            throws IOException {
        Optional<HostPort> listen = config.get(ConfigKeys.BIND_REDIS);
        if (listen.isEmpty()) {
            return;
        }
        int maxBytes = config.get(ConfigKeys.MAX_ENTRY_BYTES).intValue() - ENTRY_OVERHEAD;
        Optional<Path> passwordFile = config.get(ConfigKeys.REDIS_PASSWORD_FILE);
        Optional<String> password =
                passwordFile.isEmpty() ? Optional.empty() : Optional.of(password(passwordFile.get()));
        door = RedisDoor.start(
                new RedisDoor.Options(
                        new InetSocketAddress(listen.get().host(), listen.get().port()),
                        () -> new LimitedServerChannel(
                                config.get(ConfigKeys.REDIS_MAX_CONNECTIONS), ClientLimits.Port.REDIS, access.limits()),
                        Math.min(
                                maxBytes,
                                config.get(ConfigKeys.REDIS_MAX_COMMAND_BYTES).intValue()),
                        RedisDoor.USUAL_TIMEOUT,
                        new LimitCounter(access.limits().counts(ClientLimits.Port.REDIS)),
                        tls),
                client -> new RedisClient(
                        access,
                        password,
                        client,
                        new OrderedCommands(endpoint::executeHere, endpoint::execute, maxBytes)),
                subscriptions);
    }

    private record LimitCounter(PortCounts counts) implements LimitListener {
        @Override
        public void tooLarge() {
            counts.tooLarge().increment();
        }

        @Override
        public void tooSlow() {
            counts.tooSlow().increment();
        }
    }

    private static String password(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        if (lines.isEmpty() || lines.getFirst().isBlank()) {
            throw new IOException(
                    "redis.password-file: the first line of " + file + " is empty; it must be the password");
        }
        return lines.getFirst().strip();
    }

    /** Sends the messages that a log entry has published to their subscribers, and wakes the clients that wait for a lock that it has released. */
    public void onApplied(Applied applied) {
        for (Outcome outcome : applied.outcomes()) {
            if (outcome instanceof Outcome.KeyspaceReply reply) {
                for (String encoded : reply.messages()) {
                    PublishedMessage message = ReplicatedKeyspace.decodeMessage(encoded);
                    subscriptions.publish(message.channel(), message.text());
                }
            }
        }
        if (subscriptions.hasLockWaits()) {
            for (Event event : applied.events()) {
                if (event instanceof Event.HoldEnded ended) {
                    subscriptions.released(ReplicatedKeyspace.key(ended.name()));
                }
            }
        }
    }

    /** Ends all subscriptions, because the node continues from a snapshot and has skipped log entries. */
    public void onReplaced() {
        subscriptions.messagesLost();
    }

    @Override
    public void close() {
        RedisDoor opened = door;
        if (opened != null) {
            opened.close();
        }
    }
}
