package io.holdfast.server.routing;

import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.net.EventLoops;
import io.holdfast.server.proposer.ReplicatedStore;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Owns the way from this node to the leader: the router, the connections to the other nodes, and their threads. A node
 * has one, which all its ports share. Thread safe.
 */
public final class LeaderPath implements AutoCloseable {
    /** The number of threads that read the state of this node. */
    public static final int READ_THREADS = 2;

    private static final int MAX_WAITING_READS = 1_024;

    /** One log entry can answer thousands of renewals at once. */
    private static final int MAX_WAITING_READS_AFTER_WRITES = 16_384;

    /** Logs each attempt to resolve the name of a member that is down. The health of the node reports that once. */
    private static final Logger CHANNEL_LOG = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    /** No port shares these threads, so that its busy clients cannot delay the requests of other ports. */
    private final EventLoopGroup forwardThreads =
            EventLoops.create(ForwardRoute.values().length, new DefaultThreadFactory("holdfast-forward"));

    private final ThreadPoolExecutor readThreads = threads("holdfast-read", READ_THREADS, MAX_WAITING_READS);
    private final ThreadPoolExecutor afterWriteThread =
            threads("holdfast-after-write", 1, MAX_WAITING_READS_AFTER_WRITES);
    private final PeerForwarder peers;
    private final LeaderRouter router;
    private final LocalReads reads;

    /**
     * The limits for requests that are sent to the leader.
     *
     * @param leaderWait how long a request waits for the election of a leader
     * @param forwardTimeout how long a forwarded request can take, in addition to its wait time
     * @param maxCallsPerConnection how many calls a node accepts on one connection
     */
    public record Settings(Duration leaderWait, Duration forwardTimeout, int maxCallsPerConnection) {}

    /**
     * Creates it without connections.
     *
     * @param store executes the requests while this node leads
     * @param timer repeats requests during an election; not closed by this object
     */
    public LeaderPath(
            String nodeId,
            Settings settings,
            Cluster cluster,
            ReplicatedStore store,
            ScheduledExecutorService timer,
            PortSecurity security) {
        CHANNEL_LOG.setLevel(Level.SEVERE);
        peers = new PeerForwarder(
                nodeId, cluster, settings.forwardTimeout, settings.maxCallsPerConnection, forwardThreads, security);
        router = new LeaderRouter(nodeId, cluster, store, peers, security.access(), settings.leaderWait, timer);
        reads = new LocalReads(security.access(), readThreads, afterWriteThread);
    }

    /** {@return the router that sends requests to the leader} */
    public LeaderRouter router() {
        return router;
    }

    /** {@return what runs the reads that need no leader} */
    public LocalReads reads() {
        return reads;
    }

    /** {@return the connections to the other nodes} */
    public PeerForwarder peers() {
        return peers;
    }

    /** {@return the threads that serve the connections to the other nodes} */
    public Iterable<EventExecutor> threads() {
        return forwardThreads;
    }

    /**
     * Asks another node what it can do.
     *
     * @return the answer; fails if the node does not answer within a second
     */
    public CompletionStage<NodeSupport> supportOf(Cluster.Member member) {
        return peers.status(member).thenApply(it -> new NodeSupport(it.getFeatureLevelKnown(), it.getHeapMib()));
    }

    /** Closes the connections to the other nodes. The ports must be closed before. */
    @Override
    public void close() {
        peers.close();
        readThreads.shutdownNow();
        afterWriteThread.shutdownNow();
        var unused = forwardThreads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static ThreadPoolExecutor threads(String name, int count, int maxWaiting) {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                count,
                count,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(maxWaiting),
                new DefaultThreadFactory(name));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }
}
