package io.holdfast.server.proposer;

import io.holdfast.core.command.Command;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keyspace commands that wait for a log entry. Not thread safe.
 *
 * <p>Their cost is unknown before they run, so clients take turns: a client with many or expensive commands delays
 * another one by one command per turn. The commands of one client keep their order. Clients whose next command renews
 * or releases a lock have a line of their own, which gets most turns: a program can renew hundreds of locks on one
 * connection, and one command of another client can use the budget of an entry.
 *
 * <p>With such commands, a round of hundreds of clients takes seconds. So clients whose next command can acquire a lock
 * get a third line, which takes turns with the line of the others.
 */
final class KeyspaceQueue implements OperationQueue {
    /** The fewest commands that an entry takes, however many were deferred before. */
    private static final int MIN_WINDOW = 16;

    /** The limit by time starts at the first number of commands, and never falls below the second. */
    private static final int FIRST_TIMED_WINDOW = 128;

    private static final int MIN_TIMED_WINDOW = 64;

    /** Above this number of waiting commands, the next entry may not have room for all. */
    private static final int BACKLOG = 256;

    /** The holders get this many turns for each one of the others, and one client as many in an entry. */
    private static final int TURNS_OF_HOLDERS = MIN_WINDOW - 1;

    private static final class ClientCommands {
        final Deque<PendingOperation.Write> commands = new ArrayDeque<>(2);
        boolean isFirstExamined;

        /** In the line of holders: how many of its next commands are known to renew or release a lock. */
        int fromHolder;

        void examine(Predicate<Command> isFromHolder) {
            isFirstExamined = true;
            fromHolder = (int) commands.stream()
                    .limit(TURNS_OF_HOLDERS)
                    .takeWhile(it -> isFromHolder.test(it.command()))
                    .count();
        }
    }

    private final SequencedMap<Object, ClientCommands> holders = new LinkedHashMap<>();
    private final SequencedMap<Object, ClientCommands> acquirers = new LinkedHashMap<>();
    private final SequencedMap<Object, ClientCommands> others = new LinkedHashMap<>();
    private final List<SequencedMap<Object, ClientCommands>> lines = List.of(holders, acquirers, others);

    /** The line from which each command of the last entry came. */
    private final IdentityHashMap<PendingOperation.Write, SequencedMap<Object, ClientCommands>> origins =
            new IdentityHashMap<>();

    private int size;
    private long bytes;
    private int turnsLeftForHolders;
    private boolean startsWithHolders;
    private boolean isTurnOfAcquirers;

    /** Whether the acquirers had the first place of an entry more recently than the others. */
    private boolean wereAcquirersFirst;

    /** The most commands for the next entry. Keeps commands out of the log that would only be deferred again. */
    private int window = Integer.MAX_VALUE;

    /** The same, so that an entry ends well before its callers are told that the outcome is unknown. */
    private int timedWindow = FIRST_TIMED_WINDOW;

    private int taken;

    @Override
    public int size() {
        return size;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    /** {@return the number of commands in the last entry} */
    int taken() {
        return taken;
    }

    /** {@return whether no other command of the same client waits} */
    boolean isOnlyOneOfItsClient(PendingOperation.Write write) {
        return !lineOf(write.client()).containsKey(write.client());
    }

    /** {@return the line in which a client waits, or which it would join} */
    private SequencedMap<Object, ClientCommands> lineOf(Object client) {
        if (holders.containsKey(client)) {
            return holders;
        }
        return acquirers.containsKey(client) ? acquirers : others;
    }

    void add(PendingOperation.Write write) {
        ClientCommands client = lineOf(write.client()).computeIfAbsent(write.client(), it -> new ClientCommands());
        client.commands.add(write);
        bytes += write.bytes();
        size++;
    }

    /** Starts the next entry. The lines take turns at its first place, which is the only one that is sure to run. */
    void startEntry() {
        // An entry without a keyspace command is no turn. Otherwise one line could get only such entries.
        startsWithHolders ^= taken > 0;
        turnsLeftForHolders = startsWithHolders ? TURNS_OF_HOLDERS : 0;
        isTurnOfAcquirers = !wereAcquirersFirst;
        taken = 0;
        origins.clear();
    }

    private boolean isTurnOfHolders() {
        return (acquirers.isEmpty() && others.isEmpty()) || (turnsLeftForHolders > 0 && !holders.isEmpty());
    }

    private SequencedMap<Object, ClientCommands> line() {
        if (isTurnOfHolders()) {
            return holders;
        }
        return others.isEmpty() || (isTurnOfAcquirers && !acquirers.isEmpty()) ? acquirers : others;
    }

    @Override
    public PendingOperation.@Nullable Write peek() {
        return size == 0 || taken >= Math.min(window, timedWindow)
                ? null
                : line().firstEntry().getValue().commands.element();
    }

    /** Removes the command that {@link #peek} has returned. Its client goes to the end of the line. */
    @Override
    public PendingOperation.Write remove() {
        boolean isHolder = isTurnOfHolders();
        if (taken == 0 && !isHolder) {
            wereAcquirersFirst = isTurnOfAcquirers && !acquirers.isEmpty();
        }
        SequencedMap<Object, ClientCommands> line = line();
        Map.Entry<Object, ClientCommands> first = line.pollFirstEntry();
        ClientCommands client = first.getValue();
        PendingOperation.Write write = client.commands.remove();
        origins.put(write, line);
        boolean staysHolder = isHolder && --client.fromHolder > 0;
        client.isFirstExamined = staysHolder;
        if (!client.commands.isEmpty()) {
            (staysHolder ? holders : others).putLast(first.getKey(), client);
        }
        turnsLeftForHolders = isHolder ? turnsLeftForHolders - 1 : TURNS_OF_HOLDERS;
        isTurnOfAcquirers ^= !isHolder;
        size--;
        bytes -= write.bytes();
        taken++;
        return write;
    }

    /**
     * Adapts the next entry to the speed of the node. The budget of an entry cannot know that the node has just
     * started, or shares its processors.
     */
    void applyTook(long tookNanos, long wantedNanos) {
        if (taken >= MIN_TIMED_WINDOW) {
            long fitting = taken * wantedNanos / Math.max(1, tookNanos);
            timedWindow = Math.clamp(fitting, MIN_TIMED_WINDOW, Math.max(timedWindow, 2 * taken));
        }
    }

    /**
     * Takes back the commands that the last entry has deferred, and finds the clients that have priority.
     *
     * @param deferred the commands in the order of the entry
     * @param isFromHolder tells whether a command renews or releases a lock
     * @param canAcquire tells whether a command is one with which libraries acquire a lock
     */
    void entryApplied(
            List<PendingOperation.Write> deferred, Predicate<Command> isFromHolder, Predicate<Command> canAcquire) {
        window =
                Math.clamp(2L * (deferred.isEmpty() ? window : taken - deferred.size()), MIN_WINDOW, Integer.MAX_VALUE);
        for (PendingOperation.Write write : deferred.reversed()) {
            ClientCommands client =
                    Objects.requireNonNullElseGet(lineOf(write.client()).remove(write.client()), ClientCommands::new);
            client.commands.addFirst(write);
            client.isFirstExamined = false;
            // Each client returns to the place that it had. At the end of its line, the same clients could be deferred
            // each time. At the start of another line, it would pass clients that have waited longer.
            origins.getOrDefault(write, others).putFirst(write.client(), client);
            size++;
            bytes += write.bytes();
        }
        // Without a backlog, the next entry takes all commands anyway.
        if (!deferred.isEmpty() || size > Math.min(Math.min(window, timedWindow), BACKLOG)) {
            moveAhead(isFromHolder, canAcquire);
        }
    }

    private void moveAhead(Predicate<Command> isFromHolder, Predicate<Command> canAcquire) {
        for (ClientCommands client : holders.values()) {
            if (!client.isFirstExamined) {
                client.examine(isFromHolder);
            }
        }
        Iterator<Map.Entry<Object, ClientCommands>> line = others.entrySet().iterator();
        while (line.hasNext()) {
            Map.Entry<Object, ClientCommands> next = line.next();
            ClientCommands client = next.getValue();
            if (!client.isFirstExamined) {
                client.examine(isFromHolder);
                if (client.fromHolder > 0) {
                    holders.put(next.getKey(), client);
                    line.remove();
                } else if (canAcquire.test(client.commands.element().command())) {
                    acquirers.put(next.getKey(), client);
                    line.remove();
                }
            }
        }
    }

    @Override
    public void drainTo(List<PendingOperation> all) {
        for (SequencedMap<Object, ClientCommands> line : lines) {
            line.values().forEach(client -> all.addAll(client.commands));
            line.clear();
        }
        origins.clear();
        size = 0;
        bytes = 0;
    }
}
