package io.holdfast.cli.process;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.Printer;
import io.holdfast.protocol.InvisibleCharacters;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a command under a lease, and stops all its processes before another client can get the lock.
 *
 * <p>The thread that calls {@link #run} does the work. Other threads report events with {@link #renewed}, {@link #lost}
 * and {@link #signalled}. A {@link JobWatchdog} stops the command if this process dies or is frozen.
 */
public final class Supervisor implements AutoCloseable {
    private static final Duration FIRST_RETRY_PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_RETRY_PAUSE = Duration.ofMinutes(1);

    private final String lock;
    private final Consumer<String> messages;
    private final BootClock clock;
    private final Optional<JobWatchdog> watchdog;
    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
    private boolean hasStarted;
    private String errorOutput = "";

    /** What to do when the lease is lost. */
    public enum OnLost {
        /** Stop the command. */
        KILL,
        /** Print a warning, and let the command run. */
        WARN
    }

    /** The lease of the lock. */
    public interface Lease {
        /** {@return the lease time} */
        Duration ttl();

        /** {@return when the lease can expire, as a value of {@link System#nanoTime()}; a renewal changes it} */
        long deadlineNanos();

        /** {@return who revokes the lock and why, in words; empty if it is not being revoked} */
        default Optional<String> revocation() {
            return Optional.empty();
        }

        /** {@return the {@linkplain StandbyRenewal#describe description} of the hold, if a standby can renew it} */
        default Optional<String> forStandby() {
            return Optional.empty();
        }
    }

    /**
     * How the processes that a command leaves behind are treated.
     *
     * @param time how long they may continue under the lock
     * @param servers which of them are servers, and so continue without the lock
     */
    public record Linger(Duration time, Servers servers) {}

    /** Which of the processes that outlive a command are servers. */
    public enum Servers {
        /** Each that has lost its parent and leads a session, with what belongs to it. */
        SESSION_LEADERS,
        /** None. */
        NONE,
        /** Also all others that are left after their time. */
        ALL
    }

    /**
     * What to run.
     *
     * @param words the program and its arguments
     * @param endsCommandLine whether the words are the last arguments of {@code holdfast} itself. If so, their original
     *     bytes can be taken from its command line
     * @param retries how often the command is repeated if it fails
     * @param keepsErrors whether to keep the end of the command's stderr
     */
    public record Work(List<String> words, boolean endsCommandLine, int retries, boolean keepsErrors) {
        /** Copies the list. */
        public Work {
            words = List.copyOf(words);
        }

        /** {@return work without retries, for words that are the last arguments of {@code holdfast} itself} */
        public static Work of(List<String> words) {
            return new Work(words, true, 0, false);
        }
    }

    /**
     * What to run, and how.
     *
     * @param work the command
     * @param environment variables to add; an empty value removes a variable
     * @param onLost what to do when the lease is lost
     * @param grace the time between SIGTERM and SIGKILL
     * @param maxTime after which the command is stopped; it counts from the first attempt
     * @param linger how long the processes that the command leaves behind may continue
     * @param isQuiet whether to leave out warnings about what might happen
     */
    public record Order(
            Work work,
            Map<String, String> environment,
            OnLost onLost,
            Duration grace,
            Optional<Duration> maxTime,
            Linger linger,
            boolean isQuiet) {
        /** Copies the map. */
        public Order {
            environment = Map.copyOf(environment);
        }

        /** Creates an order without a time limit, whose leftover processes are stopped at once. */
        public Order(List<String> command, Map<String, String> environment, OnLost onLost, Duration grace) {
            this(
                    Work.of(command),
                    environment,
                    onLost,
                    grace,
                    Optional.empty(),
                    new Linger(Duration.ZERO, Servers.SESSION_LEADERS),
                    false);
        }
    }

    /**
     * How the command ended.
     *
     * @param exitCode its exit code; 128 + n if signal n stopped it
     * @param lost why the lease was lost, if the command was stopped for that reason
     * @param isOverTime whether it, or what it had left after a success, was stopped because of a time limit
     * @param signal the number of the signal that has ended the command; empty if it has exited, even with 128 + n
     */
    public record Outcome(int exitCode, Optional<String> lost, boolean isOverTime, OptionalInt signal) {
        /** Creates the outcome of a command that neither a time limit nor a signal has ended. */
        public Outcome(int exitCode, Optional<String> lost) {
            this(exitCode, lost, false, OptionalInt.empty());
        }
    }

    /** An event that another thread reports. */
    sealed interface Event {
        /** The command has ended. */
        record Ended(int exitCode, OptionalInt signal) implements Event {}

        /** A process that the command had left has ended. */
        record Changed() implements Event {}

        /** The lease was renewed. */
        record Renewed() implements Event {}

        /** The lock is lost. */
        record Lost(String reason) implements Event {}

        /** The parent process of this JVM, which users see as {@code holdfast}, was killed. */
        record Orphaned() implements Event {}

        /** This process received a signal. */
        record Signalled(String name) implements Event {}

        /** This process received a signal that must not be sent to the command. */
        record Noticed(String name) implements Event {}
    }

    private Supervisor(String lock, Consumer<String> messages, BootClock clock, Optional<JobWatchdog> watchdog) {
        this.lock = lock;
        this.messages = messages;
        this.clock = clock;
        this.watchdog = watchdog;
    }

    /**
     * Prepares to run a command. This can be done while the client waits for the lock.
     *
     * @param lock the name of the lock, for messages
     * @param messages gets messages for people
     * @return the supervisor, which the caller closes
     * @throws IOException if this machine cannot watch a command
     * @throws InterruptedException if interrupted
     */
    public static Supervisor prepare(String lock, Consumer<String> messages) throws IOException, InterruptedException {
        return new Supervisor(lock, messages, BootClock.system(), JobWatchdog.awaitReady());
    }

    /** {@return the default time between SIGTERM and SIGKILL: a tenth of the TTL, within limits} */
    public static Duration usualGrace(Duration ttl) {
        return StopTimes.usualGrace(ttl);
    }

    /** {@return the longest time between SIGTERM and SIGKILL: a third of the TTL} */
    public static Duration longestGrace(Duration ttl) {
        return StopTimes.longestGrace(ttl);
    }

    /**
     * Runs a command until it ends or its lease is lost. Then gives the processes that it has left some time, stops
     * them, and waits for those that cannot be stopped. Repeats a failed command as the order says.
     *
     * @param lease the lease, which is held now
     * @param order what to run
     * @return how the command ended
     * @throws InterruptedException if interrupted; the command is stopped then
     */
    public Outcome run(Lease lease, Order order) throws InterruptedException {
        for (Event event = events.poll(); event != null; event = events.poll()) {
            if (event instanceof Event.Signalled signal && Signals.stopsProcess(signal.name())) {
                return new Outcome(Signals.exitCode(signal.name()), Optional.empty());
            }
            if (event instanceof Event.Orphaned) {
                return new Outcome(Signals.exitCode("TERM"), Optional.empty());
            }
        }
        StopTimes times = StopTimes.of(lease, order.grace(), clock);
        if (order.onLost() == OnLost.KILL && clock.now() >= times.termAt()) {
            messages.accept("lock lost before the start of the command");
            return new Outcome(Signals.exitCode("TERM"), Optional.of("its lease ended before the start"));
        }
        long overTimeAt = order.maxTime().map(it -> clock.now() + it.toNanos()).orElse(Long.MAX_VALUE);
        Duration pause = FIRST_RETRY_PAUSE;
        for (int retries = order.work().retries(); ; retries--) {
            Attempt attempt = attempt(lease, order, times, overTimeAt);
            long retryAt = clock.now() + pause.toNanos();
            if (!attempt.canBeRepeated() || retries == 0 || retryAt >= overTimeAt) {
                return attempt.outcome();
            }
            if (!order.isQuiet() && Printer.isWatched()) {
                messages.accept("the command has failed with exit code "
                        + attempt.outcome().exitCode() + "; repeating it in " + Durations.text(pause));
            }
            if (!awaitRetry(retryAt)) {
                return attempt.outcome();
            }
            times = StopTimes.of(lease, order.grace(), clock);
            if (clock.now() >= times.termAt() || lease.revocation().isPresent()) {
                return attempt.outcome();
            }
            watchdog.ifPresent(JobWatchdog::leaveTerminal);
            pause = Duration.ofSeconds(Math.min(2 * pause.toSeconds(), MAX_RETRY_PAUSE.toSeconds()));
        }
    }

    /**
     * One execution of the command.
     *
     * @param canBeRepeated whether it has failed by itself, and not because something has told it to stop
     */
    private record Attempt(Outcome outcome, boolean canBeRepeated) {}

    private Attempt attempt(Lease lease, Order order, StopTimes times, long overTimeAt) throws InterruptedException {
        watchdog.ifPresent(it -> {
            if (order.onLost() == OnLost.KILL) {
                it.lease(times);
                lease.forStandby().ifPresent(it::allowStandby);
            }
            it.start(InvisibleCharacters.showName(lock));
        });
        hasStarted = true;
        Optional<ErrorTail> errors = order.work().keepsErrors() ? ErrorTail.open() : Optional.empty();
        try {
            Job job = Job.start(order, errors, watchdog, events::add);
            CommandWatch watch =
                    new CommandWatch(job, lease, order, times, overTimeAt, clock, watchdog, events, messages);
            Outcome outcome = watch.awaitEnd();
            return new Attempt(outcome, outcome.exitCode() != 0 && !outcome.isOverTime() && !watch.wasDisturbed());
        } catch (Spawn.Failure e) {
            messages.accept(String.valueOf(e.getMessage()));
            return new Attempt(new Outcome(e.exitCode(), Optional.empty()), false);
        } finally {
            if (errors.isPresent()) {
                errorOutput = errors.get().finish();
            }
        }
    }

    /**
     * Waits until the time of the next attempt. Returns false if this process is told to stop, or the lock is lost,
     * before that time.
     */
    private boolean awaitRetry(long time) throws InterruptedException {
        while (true) {
            switch (events.poll(time - clock.now(), TimeUnit.NANOSECONDS)) {
                case null -> {
                    return true;
                }
                case Event.Signalled(String name) when !Signals.stopsProcess(name) -> {}
                case Event.Noticed(String name) when !Signals.stopsProcess(name) -> {}
                case Event.Renewed _, Event.Changed _ -> {}
                default -> {
                    return false;
                }
            }
        }
    }

    /** {@return the end of the stderr of the last attempt, if the order has asked for it} */
    public String errorOutput() {
        return errorOutput;
    }

    /** {@return whether {@link #run} has started the command; a signal or an error can prevent that} */
    public boolean hasStarted() {
        return hasStarted;
    }

    /** Reports that the lease was renewed, or is being revoked. */
    public void renewed() {
        events.add(new Event.Renewed());
    }

    /** Reports that the lock is lost, and why. */
    public void lost(String reason) {
        events.add(new Event.Lost(reason));
    }

    /**
     * Reports that this process received a signal, such as TERM. A running command gets the signal, too. A signal that
     * stops a process prevents the start of the command.
     */
    public void signalled(String name) {
        events.add(new Event.Signalled(name));
    }

    /** Reports a signal that the command has received from its terminal, or that came after its end. */
    void noticed(String name) {
        events.add(new Event.Noticed(name));
    }

    /** Reports that the parent process of this JVM was killed: the command must stop, too. */
    public void orphaned() {
        events.add(new Event.Orphaned());
    }

    @Override
    public void close() {
        watchdog.ifPresent(JobWatchdog::end);
    }
}
