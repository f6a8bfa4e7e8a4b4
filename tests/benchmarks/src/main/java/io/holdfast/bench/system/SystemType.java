package io.holdfast.bench.system;

import java.util.Locale;

/** The lock services that are compared. */
public enum SystemType {
    /** Holdfast, with its Java client. */
    HOLDFAST,
    /** Holdfast, with a Redis client and SET NX PX. */
    HOLDFAST_REDIS,
    /** Holdfast, with jetcd. */
    HOLDFAST_ETCD,
    /** Holdfast, with Curator. */
    HOLDFAST_ZOOKEEPER,
    /** Holdfast, with an HTTP client. */
    HOLDFAST_HTTP,
    /** Holdfast with encrypted connections, with its Java client. */
    HOLDFAST_TLS,
    /** etcd, with jetcd. */
    ETCD,
    /** etcd, with a transaction that creates a key, and a delete. */
    ETCD_TXN,
    /** ZooKeeper, with Curator. */
    ZOOKEEPER,
    /** One Redis server, with SET NX PX. */
    REDIS,
    /** The CP subsystem of Hazelcast. */
    HAZELCAST,
    /** The limit of this machine: three processes that only pass on and sync records. */
    FLOOR;

    /** {@return whether it is Holdfast with another client or configuration than usual} */
    public boolean isVariant() {
        return name().startsWith(HOLDFAST.name() + "_");
    }

    /** {@return the name in commands} */
    @Override
    public String toString() {
        return id();
    }

    /** {@return the name in commands, tables and JSON} */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
