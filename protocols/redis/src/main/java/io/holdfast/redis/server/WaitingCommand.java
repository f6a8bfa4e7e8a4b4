package io.holdfast.redis.server;

import io.holdfast.core.model.Bytes;
import io.holdfast.redis.keyspace.BlockingCommands;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.ListWaiters;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A command that is repeated until it succeeds or its time is over: when it is woken, and from time to time in case it
 * was not. Only the thread of the connection uses its fields.
 */
abstract sealed class WaitingCommand {
    /** Keeps the end of a wait within the range of {@link System#nanoTime}. */
    private static final long FOR_EVER_MILLIS = TimeUnit.DAYS.toMillis(36_500);

    final ClientConnection connection;
    final Subscriptions subscriptions;
    final Runnable wake = this::wake;
    private final long endNanos;
    private final long retryNanos;
    private boolean isTrying;
    private boolean isWoken;
    private boolean hasEnded;
    private @Nullable Future<?> retry;

    private WaitingCommand(
            ClientConnection connection, Subscriptions subscriptions, long waitMillis, long retryMillis) {
        this.connection = connection;
        this.subscriptions = subscriptions;
        this.endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMillis, FOR_EVER_MILLIS));
        this.retryNanos = TimeUnit.MILLISECONDS.toNanos(retryMillis);
    }

    /** Arranges that {@link #wake} runs when the command can succeed. */
    abstract void listen();

    abstract void stopListening();

    /** {@return the command for the next attempt} */
    abstract List<String> request();

    /** {@return whether a reply means that the client must wait} */
    abstract boolean continuesAfter(RedisReply reply);

    /** Ends the wait without success, and returns the reply for the client. */
    abstract RedisReply giveUp();

    final void start() {
        listen();
        attempt();
    }

    /** Ends the wait, because the client has gone. */
    final void abandon() {
        end();
        giveUp();
    }

    private void wake() {
        connection.context().executor().execute(() -> {
            isWoken = true;
            if (!isTrying) {
                attempt();
            }
        });
    }

    private void attempt() {
        if (hasEnded || !connection.context().channel().isActive()) {
            return;
        }
        cancelRetry();
        isTrying = true;
        isWoken = false;
        connection.submit(request(), this::attempted);
    }

    private void attempted(RedisReply reply) {
        isTrying = false;
        long left = endNanos - System.nanoTime();
        boolean continues = continuesAfter(reply);
        if (!continues || left <= 0) {
            end();
            connection.endWait(continues ? giveUp() : reply);
        } else if (isWoken) {
            attempt(); // it was woken during the last attempt, which may not have seen the change
        } else {
            retry = connection
                    .context()
                    .executor()
                    .schedule(this::attempt, Math.min(left, retryNanos), TimeUnit.NANOSECONDS);
        }
    }

    private void end() {
        hasEnded = true;
        stopListening();
        cancelRetry();
    }

    private void cancelRetry() {
        if (retry != null) {
            retry.cancel(false);
        }
    }

    /** A {@code HOLDFAST.LOCK} with the option {@code WAIT}. */
    static final class ForLock extends WaitingCommand {
        private static final long RETRY_MILLIS = 1_000;

        private final List<String> request;
        private final String name;

        ForLock(ClientConnection connection, Subscriptions subscriptions, List<String> words, long waitMillis) {
            super(connection, subscriptions, Math.clamp(waitMillis, 0, TimeUnit.DAYS.toMillis(1)), RETRY_MILLIS);
            RequestOptions options = connection.options();
            this.request = options.equals(RequestOptions.NONE) ? words : options.addTo(words);
            this.name = Databases.nameOf(words.get(1), options.database());
        }

        @Override
        void listen() {
            subscriptions.addLockWait(name, wake);
            connection.setAwaitedLock(Bytes.decodeUtf8(name));
        }

        @Override
        void stopListening() {
            subscriptions.removeLockWait(name, wake);
            connection.setAwaitedLock("");
        }

        @Override
        List<String> request() {
            return request;
        }

        @Override
        boolean continuesAfter(RedisReply reply) {
            return reply instanceof RedisReply.Null;
        }

        @Override
        RedisReply giveUp() {
            return RedisReply.NULL;
        }
    }

    /** A blocking command such as {@code BLPOP}. Each attempt renews its place among the {@link ListWaiters}. */
    static final class ForElement extends WaitingCommand {
        private final String id = UUID.randomUUID().toString();
        private final List<String> words;
        private long ticket;

        ForElement(ClientConnection connection, Subscriptions subscriptions, List<String> words) {
            super(connection, subscriptions, waitMillis(words), ListWaiters.LEASE_MILLIS / 3);
            this.words = words;
        }

        private static long waitMillis(List<String> words) {
            long millis = BlockingCommands.timeoutMillis(words);
            return millis == 0 ? FOR_EVER_MILLIS : millis;
        }

        @Override
        void listen() {
            subscriptions.addElementWait(id, wake);
        }

        @Override
        void stopListening() {
            subscriptions.removeElementWait(id);
        }

        @Override
        List<String> request() {
            List<String> request = new ArrayList<>(List.of(BlockingCommands.WAIT, id, Long.toString(ticket)));
            request.addAll(words);
            return connection.options().addTo(request);
        }

        @Override
        boolean continuesAfter(RedisReply reply) {
            if (reply instanceof RedisReply.Int place) {
                ticket = place.value();
                return true;
            }
            return false;
        }

        @Override
        RedisReply giveUp() {
            connection.submit(List.of(BlockingCommands.LEAVE, id), reply -> {});
            return RedisReply.NULL_ARRAY;
        }
    }
}
