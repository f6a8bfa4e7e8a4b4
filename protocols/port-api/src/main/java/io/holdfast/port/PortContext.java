package io.holdfast.port;

import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/** What a node offers to a port as a whole. {@link PortClient} is what it offers for each connection. */
public interface PortContext {
    /** {@return the value of one of the {@link ProtocolPort#settings}} */
    <T> T get(PortSetting<T> setting);

    /** {@return the size of the largest encoded command that fits into a log entry} */
    int maxCommandBytes();

    /**
     * {@return a number that no fencing token since the last restore is below, and all earlier ones are} It is 0 if the
     * cluster was never restored, and empty while this node does not know that.
     */
    OptionalLong firstToken();

    /** {@return the members of the cluster and their health} */
    PortCluster cluster();

    /** {@return runs short tasks of the port, until the node stops} */
    ScheduledExecutorService timer();

    /**
     * Runs a task on the thread of {@link OpenPort#onMessage}, unless the node stops. State that only this thread uses
     * needs no lock, for which the threads of the connections would have to wait.
     *
     * @param task must be short
     */
    void onMessageThread(Runnable task);

    /**
     * Sends a command of the port itself to the leader, to renew many sessions. It travels as a renewal. No permissions
     * and no limit of requests apply, and it has no order with other commands. Any thread can call this.
     *
     * @param command the encoded command, at most {@link #maxCommandBytes}
     * @return as {@link PortClient#submit}, once this node has applied the command; fails if that takes too long. It
     *     does not wait for the delivery of earlier messages, and a failure does not affect other commands
     */
    CompletionStage<Bytes> submit(Bytes command);

    /**
     * Reads the keyspace of this port on this node, which can be behind the leader. Waits while an entry is applied.
     *
     * @param <T> the type of the result
     * @param query must be quick, change nothing and keep no reference to the keyspace
     * @return its result
     */
    <T> T readHere(Function<HostedKeyspace, T> query);
}
