package io.holdfast.support.port;

import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import io.netty.channel.Channel;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * What a port sees of a node, on a real lock table without Raft. A subclass decides when commands are applied, and
 * whether connections are sockets or run in virtual time. The monitor of the node guards its store.
 */
public abstract class FakeNode<S extends KeyspaceTable> implements PortContext {
    public static final int MAX_COMMAND_BYTES = 255 << 10;

    public final S store;

    /** The callers by their access tokens. If there is any, clients need credentials. */
    public final Map<String, PortCaller> callers = new ConcurrentHashMap<>();

    /** A line for each refusal that the port has reported. */
    public final List<String> audit = new CopyOnWriteArrayList<>();

    /** A closed connection keeps its account, so that tests see bytes that the port does not return. */
    public NodeMemory buffers = new NodeMemory(32L << 20);

    /** The result of {@link #firstToken()}. */
    public OptionalLong firstToken = OptionalLong.of(0);

    private final KeyspaceType type;

    /** Creates a node for the port with this keyspace, which the store must have. */
    protected FakeNode(S store, KeyspaceType type) {
        this.store = store;
        this.type = type;
    }

    /** {@return the keyspace of the port} */
    public final HostedKeyspace keyspace() {
        return store.table.keyspace(type);
    }

    /** {@return the account of a new connection, which is closed if it takes too much memory} */
    protected final NodeMemory.Account openAccount(Channel channel) {
        return buffers.open(() -> {
            var unused = channel.close();
        });
    }

    @Override
    public synchronized <T> T readHere(Function<HostedKeyspace, T> query) {
        return query.apply(keyspace());
    }

    @Override
    public <T> T get(PortSetting<T> setting) {
        throw new UnsupportedOperationException();
    }

    @Override
    public OptionalLong firstToken() {
        return firstToken;
    }

    @Override
    public int maxCommandBytes() {
        return MAX_COMMAND_BYTES;
    }

    @Override
    public void onMessageThread(Runnable task) {
        timer().execute(task);
    }
}
