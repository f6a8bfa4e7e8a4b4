package io.holdfast.port;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import java.io.IOException;
import java.util.List;

/**
 * Lets the clients of another protocol use Holdfast. {@code docs/contributors/new-port.md} explains how to add a port.
 *
 * <p>The node gives each port the keys {@code bind.NAME}, {@code NAME.max-connections} and
 * {@code NAME.max-buffer-bytes}, a port with TLS, limits and metrics, and a way to the leader.
 */
public interface ProtocolPort {
    /** {@return the replicated state of this port, which every node has, also if the port is closed there} */
    KeyspaceType keyspace();

    /** {@return the name in configuration keys, metrics and the audit log} */
    default String name() {
        return keyspace().id();
    }

    /** {@return the name of the protocol for people, such as {@code Redis}} */
    String protocol();

    /** {@return the distance from the client port of a local node to this port: 20, or 40 or more, in tens} */
    int portOffset();

    /**
     * {@return whether clients can ask for the addresses of the nodes} The port then has the key
     * {@code NAME.advertise}.
     */
    default boolean announcesNodes() {
        return false;
    }

    /** {@return the other configuration keys of this port} */
    default List<PortSetting<?>> settings() {
        return List.of();
    }

    /**
     * Encodes the reply to a command that the node has refused.
     *
     * @param refusal the reason
     * @param message the reason in words, with values and limits
     * @return a reply in the encoding of the keyspace
     */
    Bytes refuse(Refusal refusal, String message);

    /**
     * Prepares to serve clients. Called once, and only if the port is open on this node.
     *
     * @param node the settings and limits of the node
     * @return serves the clients
     * @throws IOException if a setting cannot be used; the message names its key
     */
    OpenPort open(PortContext node) throws IOException;

    /** Why the node refuses a command. A refused command had no effect. */
    enum Refusal {
        /** The client has no valid credentials. */
        NOT_AUTHENTICATED,
        /** The command does not fit into a log entry, or its client has sent too many. */
        OVER_LIMIT,
        /** The cluster has no leader, is overloaded, or is being upgraded. The client can try again. */
        UNAVAILABLE,
        /** The requests under way fill the memory of this node. The client can try again. */
        OVERLOADED
    }
}
