package io.holdfast.server.config;

import io.holdfast.etcd.server.EtcdPort;
import io.holdfast.port.ProtocolPort;
import io.holdfast.redis.server.RedisPort;
import io.holdfast.zookeeper.server.ZooKeeperPort;
import java.util.List;

/** The ports for other protocols that a node contains. */
public final class ProtocolPorts {
    /** A new port needs one more element here. */
    public static final List<ProtocolPort> ALL = List.of(new RedisPort(), new EtcdPort(), new ZooKeeperPort());

    private ProtocolPorts() {}
}
