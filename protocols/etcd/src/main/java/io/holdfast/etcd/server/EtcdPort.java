package io.holdfast.etcd.server;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortContext;
import io.holdfast.port.ProtocolPort;

/** The port for etcd clients. */
public final class EtcdPort implements ProtocolPort {
    /** Creates the port, which has no state of its own. */
    public EtcdPort() {}

    @Override
    public KeyspaceType keyspace() {
        return EtcdKeyspace.TYPE;
    }

    @Override
    public String protocol() {
        return "etcd";
    }

    @Override
    public boolean announcesNodes() {
        return true;
    }

    @Override
    public int portOffset() {
        return 50;
    }

    /** Clients compare texts, so only a refusal that etcd does not have keeps the words of the node. */
    @Override
    public Bytes refuse(Refusal refusal, String message) {
        EtcdError error = switch (refusal) {
            case NOT_AUTHENTICATED -> EtcdError.INVALID_TOKEN;
            case OVER_LIMIT -> message.contains("too large") ? EtcdError.TOO_LARGE : EtcdError.TOO_MANY_REQUESTS;
            case OVERLOADED -> EtcdError.OVERLOADED;
            case UNAVAILABLE ->
                message.contains("upgraded") ? EtcdError.own(EtcdCode.UNAVAILABLE, message) : EtcdError.NO_LEADER;
        };
        return error.toReply();
    }

    @Override
    public OpenPort open(PortContext node) {
        return new OpenEtcdPort(node, System::nanoTime);
    }
}
