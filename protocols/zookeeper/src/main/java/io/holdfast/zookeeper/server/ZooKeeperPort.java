package io.holdfast.zookeeper.server;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import io.holdfast.port.ProtocolPort;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import io.holdfast.zookeeper.tree.TreeReply;
import java.util.List;

/** The port for ZooKeeper clients. */
public final class ZooKeeperPort implements ProtocolPort {
    /** Creates the port, which has no state of its own. */
    public ZooKeeperPort() {}

    @Override
    public KeyspaceType keyspace() {
        return TreeKeyspace.TYPE;
    }

    @Override
    public String protocol() {
        return "ZooKeeper";
    }

    @Override
    public int portOffset() {
        return 60;
    }

    @Override
    public List<PortSetting<?>> settings() {
        return KeeperSettings.ALL;
    }

    /** Each refusal closes the connection. This is the one failure after which all clients try again. */
    @Override
    public Bytes refuse(Refusal refusal, String message) {
        return TreeReply.REFUSED.encode();
    }

    @Override
    public OpenPort open(PortContext node) {
        return new KeeperConnections(node, KeeperSettings.of(node), System::nanoTime);
    }
}
