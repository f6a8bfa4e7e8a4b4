package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** A port for clients, with the driver for its protocol. */
public enum ClientPort {
    /** The client port. */
    GRPC,
    /** The HTTP API. */
    HTTP,
    /** The port for Redis clients. */
    REDIS,
    /** The port for etcd clients, over gRPC. */
    ETCD,
    /** The port for ZooKeeper clients. */
    ZOOKEEPER;

    /** {@return the name on the command line, which is also that of a port} */
    public String title() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** {@return the factors that the protocol has} */
    public List<Factor> factors() {
        return Arrays.stream(Factor.values()).filter(amounts()::containsKey).toList();
    }

    int raised(Factor factor) {
        return Objects.requireNonNull(amounts().get(factor));
    }

    private Map<Factor, Integer> amounts() {
        return switch (this) {
            case GRPC -> NativeDriver.OVER_GRPC;
            case HTTP -> NativeDriver.OVER_HTTP;
            case REDIS -> RedisDriver.RAISED;
            case ETCD -> EtcdDriver.RAISED;
            case ZOOKEEPER -> KeeperDriver.RAISED;
        };
    }

    PortDriver driver(DriverContext context) {
        return switch (this) {
            case GRPC -> new NativeDriver(context, false);
            case HTTP -> new NativeDriver(context, true);
            case REDIS -> new RedisDriver(context);
            case ETCD -> new EtcdDriver(context);
            case ZOOKEEPER -> new KeeperDriver(context);
        };
    }

    String address(NodeProcess node) {
        return switch (this) {
            case GRPC -> node.listens().endpoint();
            case HTTP -> node.httpAddress();
            case REDIS, ETCD, ZOOKEEPER -> node.listens().portAddress(title());
        };
    }
}
