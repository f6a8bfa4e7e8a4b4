package io.holdfast.redis.server;

import io.holdfast.port.ListedClient;
import io.holdfast.redis.failover.Replication;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Runs the commands of one connection on data, and checks its credentials. This is all that the server knows of where
 * the keys are.
 */
@FunctionalInterface
public interface CommandSubmitter {
    /** The result of {@code AUTH}. */
    enum Login {
        ACCEPTED,
        REFUSED,
        /** Clients need no password. */
        NOT_NEEDED
    }

    /**
     * Submits one command. Commands take effect in the order in which they were submitted.
     *
     * @param command its name and arguments
     * @return the reply; it may complete on any thread, and fails if the outcome is unknown
     */
    CompletionStage<RedisReply> submit(List<String> command);

    /**
     * Checks the permission for a channel.
     *
     * @param channel the name of the channel, or the beginning that all channels of a pattern have
     * @return whether the client can receive its messages
     */
    default boolean canSubscribe(String channel) {
        return true;
    }

    /** Reports a command that was refused because of {@link #canSubscribe}. */
    default void subscriptionRefused(List<String> words) {}

    /** {@return whether the client can read the key with a stored name, and so can learn of its changes} */
    default boolean canRead(String name) {
        return true;
    }

    /** {@return whether this node has caught up since its start, so that the messages that it sends are new} */
    default boolean hasCaughtUp() {
        return true;
    }

    /** {@return whether the node does not know yet who may do what, so that it must refuse all commands} */
    default boolean isLoading() {
        return false;
    }

    /** {@return whether the client can send commands now} */
    default boolean isAuthenticated() {
        return true;
    }

    /**
     * Checks the credentials of a client. Later commands have the permissions of this user.
     *
     * @param user the name; {@code default} if the client sent none
     * @param password the password
     */
    default Login login(String user, String password) {
        return Login.NOT_NEEDED;
    }

    /** {@return what the client learns about the other nodes} */
    default Replication replication() {
        return Replication.NONE;
    }

    /** {@return the connections of this port; empty if the client may not see them} */
    default Optional<List<ListedClient>> listClients() {
        return Optional.empty();
    }

    /** Forgets the credentials of the client. */
    default void logout() {}
}
