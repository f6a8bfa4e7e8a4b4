package io.holdfast.zookeeper.server;

import io.holdfast.zookeeper.tree.SessionStep;

/**
 * Renews the session of one connection for reads that are not in the log. A client sends no pings while it reads. Only
 * the thread of the connection uses it.
 *
 * <p>One renewal stands for all reads in an eighth of the timeout. It counts from the last of them, so the session ends
 * when it would in ZooKeeper (invariant I4).
 */
final class ReadRenewals {
    private final KeeperConnections port;
    private final FrameOutput output;
    private final long session;
    private final long connection;
    private long lastReadNanos;
    private boolean isPlanned;

    ReadRenewals(KeeperConnections port, FrameOutput output, long session, long connection) {
        this.port = port;
        this.output = output;
        this.session = session;
        this.connection = connection;
    }

    /** Reports that a read has arrived. */
    void onRead(long arrivedNanos) {
        lastReadNanos = arrivedNanos;
        if (!isPlanned) {
            isPlanned = true;
            output.whenRenewalIsDue(this::renew);
        }
    }

    /** Renews for the last reads at once, after the output has ended. */
    void close() {
        if (isPlanned) {
            renew();
        }
    }

    private void renew() {
        long readNanos = lastReadNanos;
        long ageNanos = port.nanoTime.getAsLong() - readNanos;
        if (output.nanosSinceRenewal() <= ageNanos) {
            isPlanned = false; // a later command or ping has renewed it
        } else if (!output.isEnded() && !output.needsRenewalSoon()) {
            output.whenRenewalIsDue(this::renew);
        } else {
            port.batches.add(
                    waitedMillis -> new SessionStep.Renewal(
                            session, connection, waitedMillis + SessionBatches.ageMillis(ageNanos)),
                    result -> output.later(() -> renewed(result, readNanos)));
        }
    }

    private void renewed(SessionStep.Result result, long readNanos) {
        isPlanned = false;
        if (!result.isLive()) {
            output.end();
            return;
        }
        output.renewed(readNanos);
        if (lastReadNanos != readNanos) {
            onRead(lastReadNanos);
        }
    }
}
