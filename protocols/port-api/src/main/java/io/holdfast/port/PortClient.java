package io.holdfast.port;

import io.holdfast.core.model.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * What a node offers for one connection of a port. Only the thread of the connection may call it, except where stated.
 */
public interface PortClient {
    /** Replaces a text of a client in the audit log, if the text can be a secret. */
    String UNKNOWN = "(unknown)";

    /** {@return the account for the buffers of this connection} */
    ConnectionLimits limits();

    /**
     * {@return whether the node knows the current permissions} Until then, a port refuses everything (invariant I9). If
     * the node has already served the connection, it closes it instead, because libraries repeat no error.
     */
    boolean knowsPermissions();

    /**
     * {@return whether the node has been up to date since its start, so that the messages that it publishes are new}
     */
    boolean hasCaughtUp();

    /** {@return whether the cluster has no access tokens and requires none} */
    boolean isOpen();

    /**
     * Checks an access token, and uses it for later commands if it is valid.
     *
     * @param principal the principal to which the token must belong; empty for any
     * @param token the access token
     * @return whether it is valid; if not, an earlier token stays in use, but a client certificate does not
     */
    boolean login(Optional<String> principal, String token);

    /**
     * {@return the user name of a refused login as the audit log may show it} Only the name of a principal is shown,
     * because a client can send its access token in place of the name.
     */
    default String auditedUser(String user) {
        return user.isEmpty() || user.equals("default") || isPrincipal(user) ? user : UNKNOWN;
    }

    /** {@return whether the cluster has a principal with this name} */
    boolean isPrincipal(String name);

    /** Gives all permissions to later commands, after the port has checked credentials of its own. */
    void loginAsAdministrator();

    /** Forgets the credentials. */
    void logout();

    /** {@return the caller with its current permissions; empty if the client cannot send commands now} */
    Optional<PortCaller> caller();

    /**
     * Sends a command to the leader. The commands of one connection take effect in the order of these calls, and not
     * after the permissions of their caller have changed. If the leader changes, the node repeats a command, which has
     * one effect. A refused command does not stop later ones.
     *
     * @param command encodes the command with the permissions of its caller
     * @param requestClass decides how the command waits. The limit of requests per second does not apply either if the
     *     keyspace recognizes the command of a holder
     * @param reply gets the reply of the keyspace or of {@link ProtocolPort#refuse}, on any thread. It fails if the
     *     outcome is unknown; all later commands then fail too, and the port must close the connection. A listener that
     *     needs {@link #replyInLogOrder} must be added before this call, because the reply can arrive during it
     */
    void submit(Function<PortCaller, Bytes> command, RequestClass requestClass, CompletableFuture<Bytes> reply);

    /** {@return the reply to a command} See {@link #submit(Function, RequestClass, CompletableFuture)}. */
    default CompletionStage<Bytes> submit(Function<PortCaller, Bytes> command, RequestClass requestClass) {
        CompletableFuture<Bytes> reply = new CompletableFuture<>();
        submit(command, requestClass, reply);
        return reply;
    }

    /**
     * Answers a command from the state of this node with {@link io.holdfast.core.keyspace.HostedKeyspace#query},
     * without a log entry. The replies to the reads of a connection are in their order, and
     * {@linkplain #replyInLogOrder in log order}. They have no order with commands that are still under way.
     *
     * @param command as for {@link #submit}
     * @param isLinearizable whether the state must contain everything that any node has answered before this call
     * @param requestClass says whether the limit of requests per second applies
     * @param reply as for {@link #submit}
     */
    void read(
            Function<PortCaller, Bytes> command,
            boolean isLinearizable,
            RequestClass requestClass,
            CompletableFuture<Bytes> reply);

    /**
     * Delivers the replies to all later commands on the thread of {@link OpenPort#onMessage}, in log order with the
     * messages: after those of their own command, and before those of any later one. A follower then replies only when
     * it has applied the command itself. A refusal can come on any thread.
     */
    void replyInLogOrder();

    /**
     * {@return a client for one call on this connection} It has the limits of this client, no credentials yet, and an
     * order of its own. A command with an unknown outcome therefore fails only the later commands of that call.
     */
    PortClient fork();

    /**
     * {@return the open connections of this port at this node, at most 1,000} Empty unless the caller can read all
     * locks, as for {@code holdfast clients}.
     *
     * @throws java.util.concurrent.RejectedExecutionException if the port has listed them too often in this second
     */
    default Optional<List<ListedClient>> listClients() {
        return Optional.empty();
    }

    /**
     * Writes to the audit log that credentials or permissions did not suffice. Any thread can call this.
     *
     * @param caller the caller; empty if its credentials were refused
     * @param action what the client wanted to do
     * @param details more fields of the record, without secrets
     */
    void auditRefusal(Optional<PortCaller> caller, String action, Map<String, String> details);
}
