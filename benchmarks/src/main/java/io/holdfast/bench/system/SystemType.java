package io.holdfast.bench.system;

import java.nio.file.Path;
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
    HAZELCAST;

    /**
     * {@return the lock service, which is not started yet}
     *
     * @param folder the folder for the data of all lock services
     */
    public LockSystem in(Path folder) {
        Path own = folder.resolve(id());
        return switch (this) {
            case HOLDFAST -> new Holdfast(own);
            case HOLDFAST_REDIS -> new HoldfastForRedis(own);
            case HOLDFAST_ETCD -> new HoldfastForEtcd(own);
            case HOLDFAST_ZOOKEEPER -> new HoldfastForZooKeeper(own);
            case HOLDFAST_HTTP -> new HoldfastForHttp(own);
            case HOLDFAST_TLS -> new HoldfastWithTls(own);
            case ETCD -> new Etcd(own, /* usesTransactions= */ false);
            case ETCD_TXN -> new Etcd(own, /* usesTransactions= */ true);
            case ZOOKEEPER -> new ZooKeeper(own);
            case REDIS -> new Redis(own);
            case HAZELCAST -> new Hazelcast(own);
        };
    }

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
