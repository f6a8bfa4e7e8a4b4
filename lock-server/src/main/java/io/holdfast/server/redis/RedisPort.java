package io.holdfast.server.redis;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.redis.keyspace.Keyspace.PublishedMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.server.BufferAccount;
import io.holdfast.redis.server.LimitListener;
import io.holdfast.redis.server.RedisDoor;
import io.holdfast.redis.server.Subscriptions;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.ConnectionBuffers;
import io.holdfast.server.net.LimitedServerChannel;
import io.holdfast.server.net.PortCounts;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The port of a node for Redis clients, if its configuration has one. Tells the clients of this node about published messages and released locks. */
public final class RedisPort implements AutoCloseable {
    /** What a log entry needs besides a command. */
    private static final int ENTRY_OVERHEAD = 1 << 10;

    /** The most bytes of messages that wait to be sent. Above, all subscribers are disconnected. */
    private static final long MAX_UNSENT_BYTES = 16L << 20;

    private static final int MESSAGE_BYTES = 64;

    private final Subscriptions subscriptions = new Subscriptions();

    /** Sends messages, because subscribers and their patterns must not delay the thread that applies entries. */
    private final ExecutorService publisher = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("holdfast-redis-messages").daemon().factory());

    private final AtomicLong unsentBytes = new AtomicLong();
    private final AtomicBoolean isOverrun = new AtomicBoolean();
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
                        new LimitCounter(
                                access.limits().counts(ClientLimits.Port.REDIS),
                                new ConnectionBuffers(ConnectionBuffers.MAX_BYTES)),
                        tls),
                client -> new RedisClient(access, password, client, endpoint, maxBytes),
                subscriptions);
    }

    private record LimitCounter(PortCounts counts, ConnectionBuffers buffers) implements LimitListener {
        @Override
        public BufferAccount openAccount(Channel client) {
            ConnectionBuffers.Account account = buffers.open(client, counts);
            return new BufferAccount() {
                @Override
                public void add(long bytes) {
                    account.add(bytes);
                }

                @Override
                public boolean isScarce() {
                    return buffers.isScarce();
                }
            };
        }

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
            if (outcome instanceof Outcome.KeyspaceReply reply
                    && !reply.messages().isEmpty()
                    && subscriptions.hasSubscribers()) {
                publishLater(reply.messages());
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

    private void publishLater(List<String> messages) {
        long bytes =
                messages.stream().mapToLong(it -> MESSAGE_BYTES + it.length()).sum();
        if (unsentBytes.get() + bytes > MAX_UNSENT_BYTES) {
            if (!isOverrun.getAndSet(true)) {
                subscriptions.messagesLost();
                onPublisher(() -> {
                    isOverrun.set(false);
                    subscriptions.messagesLost(); // includes clients that subscribed meanwhile
                });
            }
            return;
        }
        unsentBytes.addAndGet(bytes);
        onPublisher(() -> {
            for (int i = 0; i < messages.size() && !isOverrun.get(); i++) {
                PublishedMessage message = ReplicatedKeyspace.decodeMessage(messages.get(i));
                subscriptions.publish(message.channel(), message.text());
            }
            unsentBytes.addAndGet(-bytes);
        });
    }

    private void onPublisher(Runnable task) {
        try {
            publisher.execute(task);
        } catch (RejectedExecutionException e) {
            // The port is closed, so nobody waits for messages.
        }
    }

    /** Ends all subscriptions, because the node continues from a snapshot and has skipped log entries. */
    public void onReplaced() {
        subscriptions.messagesLost();
    }

    @Override
    public void close() {
        publisher.shutdownNow();
        RedisDoor opened = door;
        if (opened != null) {
            opened.close();
        }
    }
}
