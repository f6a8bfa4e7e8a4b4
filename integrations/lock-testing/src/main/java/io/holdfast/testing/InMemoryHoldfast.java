package io.holdfast.testing;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.core.LockTable;
import io.holdfast.core.model.Limits;
import io.holdfast.server.ports.NodeKeyspaces;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A Holdfast cluster in the memory of a test, with virtual time that the test moves. A test can show within
 * milliseconds what an application does when it loses its lock. Not thread safe, but its clients are.
 *
 * <pre>{@code
 * try (InMemoryHoldfast holdfast = InMemoryHoldfast.start()) {
 *     HoldfastClient worker = holdfast.client();
 *     HoldfastClient other = holdfast.newClient();
 *     HeldLock held = worker.locks().hold(LockRequest.of("orders/42"));
 *
 *     holdfast.freeze(worker);                       // such as a long GC pause
 *     holdfast.clock().advance(ofSeconds(15));       // longer than the lease of 10 s
 *
 *     assertTrue(other.lock("orders/42").tryLock());
 *     assertFalse(held.isHeld());
 * }
 * }</pre>
 *
 * <p>It runs the same code as a real node, without disk and network. Each client is in a simulated process of its own.
 * The thread of the test, which has started this, never blocks: if a call has to wait, virtual time passes until the
 * result is there. Other threads wait until the test lets time pass.
 */
public final class InMemoryHoldfast implements AutoCloseable {
    /** A restore skips log indexes, as that of a real cluster does. */
    private static final long RESTORE_GAP = 1L << 34;

    private final String identity = MemoryNode.newIdentity();

    private final Thread test = Thread.currentThread();
    private final PendingRequests pendingRequests = new PendingRequests();
    private final VirtualClock clock = new VirtualClock(pendingRequests);
    private final Map<HoldfastClient, VirtualProcess> processes = new LinkedHashMap<>();
    private final int watchBuffer;
    private volatile MemoryNode node;

    private Optional<HoldfastClient> first = Optional.empty();

    private InMemoryHoldfast(int watchBuffer) {
        this.watchBuffer = watchBuffer;
        this.node = new MemoryNode(clock, new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL), watchBuffer, identity);
    }

    /**
     * Starts an empty cluster.
     *
     * @return the cluster, which the caller closes
     */
    public static InMemoryHoldfast start() {
        return startWithBuffer(65_536);
    }

    /** Starts an empty cluster that keeps this many events for watches. A small number makes the start faster. */
    static InMemoryHoldfast startWithBuffer(int events) {
        return new InMemoryHoldfast(events);
    }

    /**
     * Returns the virtual clock of the cluster and all its clients.
     *
     * @return the clock, which the test moves
     */
    public VirtualClock clock() {
        return clock;
    }

    /**
     * Returns the first client.
     *
     * @return the same client each time; it is closed together with the cluster
     */
    public HoldfastClient client() {
        HoldfastClient client = first.orElseGet(this::newClient);
        first = Optional.of(client);
        return client;
    }

    /**
     * Creates another client, in a simulated process of its own.
     *
     * @return a new client; it is closed together with the cluster
     */
    public HoldfastClient newClient() {
        return newClient(builder -> builder);
    }

    /**
     * Creates another client with its own settings.
     *
     * @param settings changes the settings, except for endpoints and ports
     * @return a new client; it is closed together with the cluster
     */
    public HoldfastClient newClient(UnaryOperator<ClientBuilder> settings) {
        VirtualProcess process = new VirtualProcess(clock, pendingRequests, test, () -> node.channel());
        HoldfastClient client = settings.apply(HoldfastClient.builder())
                .endpoints(List.of(MemoryNode.ENDPOINT))
                .ports(new ClientPorts(process, process, process, Runnable::run))
                .build();
        processes.put(client, process);
        return client;
    }

    /**
     * Freezes the process of a client, as a long GC pause does: while time passes, it renews no lease and receives no
     * messages. If the test reads the state of its locks, it sees what the process would see if it continued at this
     * moment.
     *
     * @param client the client
     */
    public void freeze(HoldfastClient client) {
        of(client).freeze();
    }

    /**
     * Continues a frozen process. Everything that was due while it was frozen happens now.
     *
     * @param client the client
     */
    public void thaw(HoldfastClient client) {
        of(client).thaw();
    }

    /**
     * Disconnects a client from the cluster: no message arrives in either direction.
     *
     * @param client the client
     */
    public void cutOff(HoldfastClient client) {
        of(client).cutOff(true);
    }

    /**
     * Connects a client again. Messages that were sent while it was disconnected are lost.
     *
     * @param client the client
     */
    public void reconnect(HoldfastClient client) {
        of(client).cutOff(false);
    }

    /**
     * Makes a backup of the cluster.
     *
     * @return the present state, for {@link #restore}
     */
    public InMemoryBackup backup() {
        return node.read(InMemoryBackup::new);
    }

    /**
     * Replaces the cluster by one that is restored from a backup. Later changes are lost, and all new tokens are
     * greater than the old ones. The clients keep running, and notice the restore at their next call or renewal.
     *
     * @param backup the state to continue with
     */
    public void restore(InMemoryBackup backup) {
        MemoryNode before = node;
        node = new MemoryNode(
                clock, backup.at(before.read(LockTable::appliedIndex) + RESTORE_GAP), watchBuffer, identity);
        before.close();
    }

    /** Reads the state of the cluster without a call. */
    <T> T read(Function<LockTable, T> query) {
        return node.read(query);
    }

    VirtualProcess of(HoldfastClient client) {
        VirtualProcess process = processes.get(client);
        if (process == null) {
            throw new IllegalArgumentException("the client belongs to another store");
        }
        return process;
    }

    /** Stops the cluster and closes its clients. */
    @Override
    public void close() {
        processes.values().forEach(VirtualProcess::thaw);
        processes.keySet().forEach(HoldfastClient::close);
        node.close();
    }

    /**
     * Lets time pass; the same as {@code clock().advance(duration)}.
     *
     * @param duration the time that passes
     */
    public void advance(Duration duration) {
        clock.advance(duration);
    }
}
