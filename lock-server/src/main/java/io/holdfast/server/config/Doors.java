package io.holdfast.server.config;

import io.holdfast.door.FrontDoor;
import io.holdfast.etcd.server.EtcdDoor;
import io.holdfast.redis.server.RedisDoor;
import io.holdfast.zookeeper.server.ZooKeeperDoor;
import java.util.List;

/** The front doors for other protocols that a node contains. */
public final class Doors {
    /** A new door needs one more element here. */
    public static final List<FrontDoor> ALL = List.of(new RedisDoor(), new EtcdDoor(), new ZooKeeperDoor());

    private Doors() {}
}
