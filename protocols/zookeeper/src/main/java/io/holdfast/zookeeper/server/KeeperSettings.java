package io.holdfast.zookeeper.server;

import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import java.time.Duration;
import java.util.List;

/** The configuration of the port. */
record KeeperSettings(int maxRequestBytes, Duration minTimeout, Duration maxTimeout, boolean hasLocalReads) {
    private static final PortSetting<Long> MAX_REQUEST_BYTES =
            new PortSetting.Size("max-request-bytes", "64KiB", "1KiB", "1MiB", """
            Maximum size of a request or multi of a ZooKeeper client, and at most proposer.max-entry-bytes. Each one is
            written to the disks of all members, so large ones delay the locks of all clients.""");

    private static final PortSetting<Duration> MIN_TIMEOUT =
            new PortSetting.Time("min-session-timeout", "4s", "2s", "1h", """
            A ZooKeeper client that asks for a shorter session timeout gets this one, or the maximum if that is less.""");

    private static final PortSetting<Duration> MAX_TIMEOUT =
            new PortSetting.Time("max-session-timeout", "40s", "2s", "1h", """
            A ZooKeeper client that asks for a longer session timeout gets this one. The locks of a client that has
            crashed stay held for its timeout.""");

    private static final PortSetting<String> READS =
            new PortSetting.Word("reads", "linearizable", "linearizable|local", "linearizable or local", """
            How this node answers the reads of ZooKeeper clients. linearizable: with all changes that any client has seen.
            local: from its own copy, as ZooKeeper does. That is faster, and a client sees its own changes and never an older
            state than before, but it needs sync to see the latest changes of others.""");
    static final List<PortSetting<?>> ALL = List.of(MAX_REQUEST_BYTES, MIN_TIMEOUT, MAX_TIMEOUT, READS);

    static KeeperSettings of(PortContext node) {
        return new KeeperSettings(
                node.get(MAX_REQUEST_BYTES).intValue(),
                node.get(MIN_TIMEOUT),
                node.get(MAX_TIMEOUT),
                node.get(READS).equals("local"));
    }

    /** {@return the timeout of a new session whose client has asked for this one} */
    int timeoutMillisFor(int askedMillis) {
        return (int) Math.min(maxTimeout.toMillis(), Math.max(minTimeout.toMillis(), askedMillis));
    }
}
