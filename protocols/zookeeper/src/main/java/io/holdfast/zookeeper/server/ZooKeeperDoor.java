package io.holdfast.zookeeper.server;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.door.DoorContext;
import io.holdfast.door.DoorSetting;
import io.holdfast.door.FrontDoor;
import io.holdfast.door.OpenDoor;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import io.holdfast.zookeeper.tree.TreeReply;
import java.util.List;

/** The front door for ZooKeeper clients. */
public final class ZooKeeperDoor implements FrontDoor {
    /** Creates the door, which has no state of its own. */
    public ZooKeeperDoor() {}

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
    public List<DoorSetting<?>> settings() {
        return KeeperSettings.ALL;
    }

    /** Each refusal closes the connection. This is the one failure after which all clients try again. */
    @Override
    public Bytes refuse(Refusal refusal, String message) {
        return TreeReply.REFUSED.encode();
    }

    @Override
    public OpenDoor open(DoorContext node) {
        return new KeeperConnections(node, KeeperSettings.of(node), System::nanoTime);
    }
}
