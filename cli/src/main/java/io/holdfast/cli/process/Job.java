package io.holdfast.cli.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.holdfast.cli.process.Supervisor.Event;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A running command, and all processes that come from it. Used by one thread.
 *
 * <p>On Linux, this JVM is a subreaper and has no other children. So the job is its descendants, and is over when
 * {@code waitpid} finds no child. One rule makes an exception: a process that has lost its parent and leads a session
 * is a server, which does not belong to the job, and neither do its session and its descendants.
 *
 * <p>On other systems, and in a JVM that the launcher has not started, the job is the command with its process group
 * and its present descendants.
 */
final class Job {
    private static final int WNOHANG = 1;
    private static final int SIGNAL_BITS = 0x7f;

    /** For this long, only servers must be left. The shell of an ending su can look like one for a moment. */
    private static final long SETTLE_NANOS = 100_000_000;

    // For each running command, by its pid: the listener for its end. The map is shared by all attempts, because the
    // thread of an earlier attempt keeps waiting for children if that attempt has left a server running. That thread
    // can then receive the exit of the present command, and must pass it to the right listener. Guarded by the monitor
    // of the map.
    private static final Map<Integer, Consumer<Event>> COMMANDS = new HashMap<>();

    private final long self = ProcessHandle.current().pid();
    private final int pid;
    private final boolean hasOwnGroup;
    private final boolean adoptsOrphans;

    // The process group that the command shares with holdfast and its caller; 0 if the command has its own group. This
    // group must never be signalled as a whole, because the signal would also reach holdfast and its caller.
    private final long callersGroup;

    // Written by the thread that waits for children.
    private volatile boolean hasEnded;
    private volatile boolean hasNoChild;

    // Null while the rule decides at each look. A stop can end the parent of a session, which must not make it a
    // server.
    private @Nullable Set<Long> fixedServers;

    // The process groups of the job that are known to exist. One call signals a group, however large it is.
    private final Set<Long> groups = new HashSet<>();

    private Set<Long> settling = Set.of();
    private long settlingSince;

    // Without a subreaper, a process cannot be found again after a stop has ended its parent.
    private final Set<ProcessHandle> remembered = new HashSet<>();

    private Job(int pid, boolean hasOwnGroup, boolean adoptsOrphans, long callersGroup) {
        this.callersGroup = callersGroup;
        this.pid = pid;
        this.hasOwnGroup = hasOwnGroup;
        this.adoptsOrphans = adoptsOrphans;
        if (hasOwnGroup) {
            groups.add((long) pid);
        }
    }

    /**
     * Starts a command. At a terminal, it stays in the process group of {@code holdfast}, so that job control works.
     *
     * @param events gets the end of the command, and the ends of its orphans
     */
    static Job start(
            Supervisor.Order order, Optional<ErrorTail> errors, Optional<JobWatchdog> watchdog, Consumer<Event> events)
            throws Spawn.Failure {
        boolean hasOwnGroup = watchdog.isEmpty() || !watchdog.get().hasTerminal();
        // This JVM must survive the signals for the group of holdfast, such as Ctrl-Z and SIGKILL. In another group of
        // the same session, it would keep that group from being orphaned.
        if (watchdog.isPresent() && hasOwnGroup) {
            Libc.call("setsid");
        }
        Inheritance inherited = watchdog.map(JobWatchdog::inheritance).orElseGet(Inheritance::ofThisJvm);
        long callersGroup = hasOwnGroup ? 0 : Libc.call("getpgid", 0);
        Job job;
        synchronized (COMMANDS) {
            int pid = Spawn.start(order.work(), order.environment(), inherited, errors, hasOwnGroup);
            job = new Job(pid, hasOwnGroup, watchdog.isPresent() && Libc.IS_LINUX, callersGroup);
            COMMANDS.put(pid, end -> {
                job.hasEnded = true;
                events.accept(end);
            });
        }
        if (!hasOwnGroup) {
            Libc.call("setsid");
        }
        Thread.ofPlatform().daemon().name("holdfast-job").start(() -> job.awaitChildren(events));
        return job;
    }

    long pid() {
        return pid;
    }

    /** {@return the processes of the job that run now} */
    List<Long> members() {
        return members(_ -> {});
    }

    /**
     * Finds the running processes of the job, and calls the visitor for each process. The children of a process are
     * listed before the visitor is called, because the visitor can end the process with a signal, and its children
     * would then get another parent.
     */
    private List<Long> members(LongConsumer visitor) {
        Set<Long> servers = servers();
        Set<Long> seen = new LinkedHashSet<>();
        Deque<Long> open = new ArrayDeque<>(roots());
        for (Long next = open.poll(); next != null; next = open.poll()) {
            long session = ProcessTable.session(next);
            if (session >= 0 && !servers.contains(session) && seen.add(next)) {
                open.addAll(ProcessTable.children(next));
                visitor.accept(next);
            }
        }
        seen.removeIf(ProcessTable::isZombie);
        return List.copyOf(seen);
    }

    /**
     * {@return whether no process of the job is left}. Unlike {@link #members}, this cannot miss a process whose parent
     * is just ending: that parent, or an ancestor of it, stays a child of this JVM until its children have become one.
     */
    boolean isOver() {
        if (!hasEnded) {
            return false;
        }
        forgetEndedGroups();
        if (!adoptsOrphans) {
            return members().isEmpty();
        }
        if (hasNoChild) {
            return true;
        }
        Set<Long> sessions = new HashSet<>();
        ProcessTable.children(self).forEach(child -> sessions.add(ProcessTable.session(child)));
        boolean hasOnlyServers = servers().containsAll(sessions);
        if (!hasOnlyServers || !sessions.equals(settling)) {
            settling = hasOnlyServers ? sessions : Set.of();
            settlingSince = System.nanoTime();
        }
        return !settling.isEmpty() && System.nanoTime() - settlingSince >= SETTLE_NANOS;
    }

    /** {@return the pids of the servers, which are also the ids of their sessions} */
    Set<Long> servers() {
        if (fixedServers != null) {
            return fixedServers;
        }
        Set<Long> servers = new HashSet<>();
        for (long child : adoptsOrphans ? roots() : List.<Long>of()) {
            if (child != pid && ProcessTable.session(child) == child && !ProcessTable.isZombie(child)) {
                servers.add(child);
            }
        }
        return servers;
    }

    /** Makes these the only servers from now on. */
    void fixServers(Set<Long> servers) {
        fixedServers = Set.copyOf(servers);
    }

    /** {@return whether a process has left the session of the command, as under su, so that it may be a server} */
    boolean isDetached(long member) {
        // At a terminal, the watchdog is still in the session in which the command was started.
        long session = hasOwnGroup ? pid : ProcessTable.session(Libc.call("getppid"));
        return adoptsOrphans && ProcessTable.session(member) != session;
    }

    /** Sends a signal to the process group of the command, or to the command if it shares its group. */
    void passOn(String signal) {
        if (!hasEnded) { // afterwards, its pid can belong to another process
            Libc.call("kill", hasOwnGroup ? -pid : pid, Signals.number(signal));
        }
    }

    /**
     * Sends signals to all processes of the job, and returns the processes that still run.
     *
     * <p>If this JVM adopts orphans, the known process groups are signalled before the search for processes begins.
     * Each other group is signalled as soon as the search finds its first process. The signals therefore do not wait
     * for the end of the search, which takes long in a large job.
     */
    List<Long> signalAll(String... signals) {
        if (!adoptsOrphans) { // search first: a process cannot be found once its parent has ended
            List<Long> members = members();
            members.forEach(member -> ProcessHandle.of(member).ifPresent(remembered::add));
            members.forEach(member -> send(member, signals));
            return members;
        }
        forgetEndedGroups();
        groups.forEach(group -> send(-group, signals));
        Set<Long> signalled = new HashSet<>();
        LongConsumer visitor = member -> {
            long group = Libc.call("getpgid", member);
            if (group == callersGroup && signalled.add(member)) {
                send(member, signals);
            } else if (group != callersGroup && group > 1 && groups.add(group)) {
                send(-group, signals);
            }
        };
        var unused = members(visitor);
        return members(visitor); // search again, for children whose parent ended during the first search
    }

    private static void send(long target, String... signals) {
        for (String signal : signals) {
            Libc.call("kill", target, Signals.number(signal));
        }
    }

    /**
     * Forgets the process groups that no longer exist. Their ids must not be signalled again, because the system can
     * give such an id to another program.
     */
    private void forgetEndedGroups() {
        groups.removeIf(group -> Libc.call("kill", -group, 0) != 0);
    }

    /** {@return the processes whose descendants are the job} */
    private List<Long> roots() {
        if (adoptsOrphans) {
            return hasNoChild ? List.of() : ProcessTable.children(self);
        }
        List<Long> roots = new ArrayList<>(hasEnded ? List.of() : List.of((long) pid));
        remembered.stream().filter(ProcessHandle::isAlive).forEach(it -> roots.add(it.pid()));
        if (hasOwnGroup && Libc.call("kill", -pid, 0) == 0) {
            ProcessHandle.allProcesses()
                    .map(ProcessHandle::pid)
                    .filter(it -> Libc.call("getpgid", it) == pid)
                    .forEach(roots::add);
        }
        return roots;
    }

    private void awaitChildren(Consumer<Event> events) {
        MemorySegment status = Arena.ofAuto().allocate(JAVA_INT);
        long wanted = adoptsOrphans ? -1 : pid;
        while (true) {
            int child = Libc.call("waitpid", wanted, status.address(), 0);
            if (child < 0) { // a signal has interrupted the call, or no child is left
                child = Libc.call("waitpid", wanted, status.address(), WNOHANG);
            }
            if (child < 0) {
                hasNoChild = true;
                events.accept(new Event.Changed());
                return;
            }
            Consumer<Event> ofCommand;
            synchronized (COMMANDS) {
                ofCommand = COMMANDS.remove(child);
            }
            if (ofCommand != null) {
                ofCommand.accept(ended(Libc.intIn(status)));
            } else if (hasEnded) {
                events.accept(new Event.Changed());
            }
        }
    }

    private static Event ended(int status) {
        int signal = status & SIGNAL_BITS;
        return signal == 0
                ? new Event.Ended((status >> Byte.SIZE) & 0xff, OptionalInt.empty())
                : new Event.Ended(128 + signal, OptionalInt.of(signal));
    }
}
