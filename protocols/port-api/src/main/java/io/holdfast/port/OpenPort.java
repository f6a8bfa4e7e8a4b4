package io.holdfast.port;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.Bytes;
import io.netty.channel.Channel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Serves the clients of a port on one node. The node owns the socket and the threads, and closes them. Thread safe. */
@FunctionalInterface
public interface OpenPort {
    /**
     * Adds the handlers of the protocol to a new connection. The node has applied its limits and added TLS.
     *
     * @param channel the connection
     * @param client checks the credentials of this connection, and submits its commands
     */
    void serve(Channel channel, PortClient client);

    /** {@return whether any client waits for {@link #onMessage}} Must be quick. */
    default boolean hasSubscribers() {
        return false;
    }

    /** {@return whether any client watches for changes} The leader then reports commits at once. Must be quick. */
    default boolean hasWatchers() {
        return hasSubscribers();
    }

    /** Receives each message that the keyspace has published, in log order, on a thread of this port. */
    default void onMessage(Bytes message) {}

    /** Reports that messages and events were skipped: the node has loaded a snapshot, or the port was too slow. */
    default void onMessagesLost() {}

    /** Receives the events of the lock table after each log entry. Must be quick, because it delays the next entry. */
    default void onEvents(List<Event> events) {}

    /**
     * Tells clients to move, because the node is about to stop. The port accepts no more connections, and commands
     * still work. The node waits a short time for the result.
     *
     * @return completes when no client waits for a reply
     */
    default CompletionStage<Void> drain() {
        return CompletableFuture.completedFuture(null);
    }
}
