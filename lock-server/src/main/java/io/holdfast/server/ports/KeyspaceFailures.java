package io.holdfast.server.ports;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.health.Trouble;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs and reports the bugs that keyspaces catch while this node applies entries. Each node applies all commands, so
 * this does not depend on which ports are open. Only the thread that applies entries changes it.
 */
public final class KeyspaceFailures {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceFailures.class);

    /** A client can repeat the command, so each keyspace logs at most one stack trace in this time. */
    static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Map<String, Failures> byKeyspace = new ConcurrentSkipListMap<>();

    private record Failures(long count, String message, long loggedAtNanos) {}

    /** Creates it with the monotonic clock. */
    public KeyspaceFailures(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Looks for failures in the outcomes of a log entry. */
    public void onApplied(long index, List<Command> commands, List<Outcome> outcomes) {
        for (int i = 0; i < commands.size(); i++) {
            if (outcomes.get(i) instanceof Outcome.KeyspaceReply reply
                    && reply.failure().isPresent()
                    && commands.get(i) instanceof Command.OnKeyspace command) {
                add(command.keyspace(), index, reply.failure().get());
            }
        }
    }

    private void add(String keyspace, long index, RuntimeException failure) {
        Failures before = byKeyspace.get(keyspace);
        long count = before == null ? 1 : before.count + 1;
        // The text of an exception can contain keys and owners, so only the log gets it.
        String message = "a command of the port " + keyspace + " failed with "
                + failure.getClass().getSimpleName() + " in log entry " + index
                + " (failures since the start of this node: " + count + ")";
        long now = nanoTime.getAsLong();
        if (before == null || now - before.loggedAtNanos >= LOG_INTERVAL.toNanos()) {
            LOG.error("A port failed: {}", message, failure);
            byKeyspace.put(keyspace, new Failures(count, message, now));
        } else {
            byKeyspace.put(keyspace, new Failures(count, message, before.loggedAtNanos));
        }
    }

    /** {@return the last failure of each keyspace, for the health of the node} Any thread can call this. */
    public List<Trouble> troubles() {
        return byKeyspace.values().stream()
                .map(it -> new Trouble(Trouble.Kind.PORT_FAILED, it.message))
                .toList();
    }
}
