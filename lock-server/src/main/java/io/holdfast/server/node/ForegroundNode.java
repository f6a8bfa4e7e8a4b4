package io.holdfast.server.node;

import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.output.PlainLog;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a node in the foreground of a process, until the process receives a signal or the node fails. */
public final class ForegroundNode {
    /** Exit code after a signal. */
    public static final int STOPPED = 0;

    /** Exit code if the node could not start because of its configuration. */
    public static final int NOT_STARTED = 2;

    /** Exit code if the node failed. The log contains the reason. */
    public static final int FAILED = 70;

    private static final Logger LOG = LoggerFactory.getLogger(ForegroundNode.class);

    /** After this time the process ends anyway. Everything that was acknowledged is on disk. */
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(4_500);

    /** How long a node waits for its own name or address. After that, the configuration is probably wrong. */
    private static final Duration ADDRESS_TIMEOUT = Duration.ofMinutes(2);

    private static final long ADDRESS_POLL_MILLIS = 1_000;

    /** In seconds. The JVM reads the security property of this name, and gRPC the system property. */
    private static final String ADDRESS_TTL = "networkaddress.cache.ttl";

    /** Nothing replaces these threads, and without one of them the node would look healthy but not work. */
    private static final Set<String> ESSENTIAL_THREADS =
            Set.of("holdfast-proposer", "holdfast-watch", "holdfast-bootstrap", "holdfast-raft-port");

    private final Duration addressTimeout;
    private final PrintStream err;
    private final IntConsumer halt;
    private final BlockingQueue<Ending> endings = new LinkedBlockingQueue<>();

    // The second signal ends the process at once.
    private final AtomicInteger signals = new AtomicInteger();

    ForegroundNode(PrintStream err, IntConsumer halt) {
        this(err, halt, ADDRESS_TIMEOUT);
    }

    ForegroundNode(PrintStream err, IntConsumer halt, Duration addressTimeout) {
        this.addressTimeout = addressTimeout;
        this.err = err;
        this.halt = halt;
    }

    /** The reason for the end of a node. */
    private sealed interface Ending {
        record Signal(String name) implements Ending {}

        record Failure(String reason) implements Ending {}
    }

    /**
     * Runs a node until the process receives SIGTERM or SIGINT. A second signal ends the process at once.
     *
     * @param file its configuration
     * @param rejoin whether to rename its data folder first and to start with an empty one
     * @param err receives the reason if it cannot start
     * @param signals receives the signals
     * @return the exit code of the process
     * @throws InterruptedException if interrupted; the node is stopped in this case
     */
    public static int run(Path file, boolean rejoin, PrintStream err, StopSignals signals) throws InterruptedException {
        // The JVM remembers a failed lookup for 10 s by default. It reads this setting before its first lookup.
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        // The JVM and gRPC each remember an address for 30 s, but a restarted pod has a new one at once.
        if (System.getProperty(ADDRESS_TTL) == null && Security.getProperty(ADDRESS_TTL) == null) {
            Security.setProperty(ADDRESS_TTL, "2");
            System.setProperty(ADDRESS_TTL, "2");
        }
        PlainLog.install();
        ForegroundNode process = new ForegroundNode(err, Runtime.getRuntime()::halt);
        Thread.setDefaultUncaughtExceptionHandler(process::threadFailed);
        return process.run(file, rejoin, signals);
    }

    /**
     * Checks a configuration and the files that it names, without starting the node.
     *
     * @param file the configuration
     * @param out receives one line if the configuration is valid
     * @param err receives all problems, and warnings about the addresses of the node
     * @return the exit code of the process
     */
    public static int check(Path file, PrintStream out, PrintStream err) {
        try {
            ServerConfig config = StartCheck.configuration(file);
            // Only warnings, because the file can be checked on another machine than that of the node.
            Stream.of(
                            config.warnings().stream(),
                            PortChecks.missingAddresses(config).stream(),
                            PortChecks.loopbackName(config).stream())
                    .flatMap(Function.identity())
                    .forEach(problem -> err.println("holdfast: warning: " + problem));
            int members = config.members().size();
            out.println(config.file() + " is valid: node " + config.node() + " of cluster " + config.cluster()
                    + ", with " + members + (members == 1 ? " member" : " members"));
            return STOPPED;
        } catch (ConfigException | StartException e) {
            print(e, err);
            return NOT_STARTED;
        }
    }

    /**
     * Renames the data folder of a stopped node, so that its next start copies the state from the other members.
     *
     * @param file the configuration
     * @param err receives the new name of the folder, or the reason why it was not renamed
     * @return the exit code of the process
     */
    public static int prepareRejoin(Path file, PrintStream err) {
        try {
            moveAside(ConfigFile.load(file), err);
            return STOPPED;
        } catch (ConfigException | StartException e) {
            print(e, err);
            return NOT_STARTED;
        }
    }

    private static void print(Exception problem, PrintStream err) {
        err.println("holdfast: " + problem.getMessage());
    }

    int run(Path file, boolean rejoin, StopSignals stopSignals) throws InterruptedException {
        stopSignals.tell(this::signalled);
        Node node;
        try {
            ServerConfig config = ConfigFile.load(file);
            if (rejoin) {
                moveAside(config, err);
            }
            Optional<Node> started = start(config);
            if (started.isEmpty()) {
                return STOPPED;
            }
            node = started.get();
        } catch (ConfigException | StartException e) {
            print(e, err);
            return NOT_STARTED;
        }
        ServiceManager.reportStarted();
        // For other reasons for which the JVM exits.
        Thread hook = new Thread(node::close, "holdfast-stop");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return end(node, endings.take());
        } catch (InterruptedException e) {
            node.close();
            throw e;
        } finally {
            forget(hook);
        }
    }

    /** {@return the node, as soon as this machine has its name and address; empty if a signal has ended the wait} */
    private Optional<Node> start(ServerConfig config) throws StartException, InterruptedException {
        long end = System.nanoTime() + addressTimeout.toNanos();
        for (boolean isFirst = true; ; isFirst = false) {
            try {
                return Optional.of(Node.start(config, reason -> endings.add(new Ending.Failure(reason))));
            } catch (StartException e) {
                if (!e.isAddressMissing() || System.nanoTime() - end >= 0) {
                    throw withOwnerProblem(config, e);
                }
                if (isFirst) {
                    LOG.warn(
                            "Waiting up to {} s for the name or address of this node; check its spelling: {}",
                            addressTimeout.toSeconds(),
                            String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
                }
            }
            if (endings.poll(ADDRESS_POLL_MILLIS, TimeUnit.MILLISECONDS) != null) {
                return Optional.empty();
            }
        }
    }

    /** A file of another user deep in the data folder causes errors that do not name its owner. */
    private static StartException withOwnerProblem(ServerConfig config, StartException failure) {
        String message = String.valueOf(failure.getMessage());
        return FolderOwner.problem(config.data())
                .filter(problem -> !message.contains(problem))
                .map(problem -> new StartException(message + "\n" + problem))
                .orElse(failure);
    }

    private static void moveAside(ServerConfig config, PrintStream err) throws StartException {
        Optional<Path> aside = DataFolder.moveAside(config, Instant.now());
        err.println(aside.map(it -> "holdfast: the old data is now in " + it + "; nothing of it was deleted")
                .orElse("holdfast: there is no old data in " + config.data() + " to move aside"));
    }

    private int end(Node node, Ending ending) throws InterruptedException {
        switch (ending) {
            case Ending.Signal signal -> {
                LOG.info("Received SIG{}: stopping the node; a second signal ends it at once", signal.name());
                node.expectPlannedStop();
                node.sendHoldersAway();
                close(node);
                return STOPPED;
            }
            case Ending.Failure failure -> {
                LOG.error("The node stops: {}", failure.reason());
                err.println("holdfast: the node stops: " + failure.reason());
                close(node);
                return FAILED;
            }
        }
    }

    private void close(Node node) throws InterruptedException {
        Thread closing = Thread.ofPlatform().name("holdfast-stop").daemon().start(node::close);
        if (!closing.join(STOP_TIMEOUT)) {
            LOG.warn(
                    "The node has not stopped completely after {} ms; the process ends anyway",
                    STOP_TIMEOUT.toMillis());
        }
    }

    /** Receives an exception that has ended a thread. */
    void threadFailed(Thread thread, Throwable failure) {
        failure.printStackTrace(err);
        if (ESSENTIAL_THREADS.contains(thread.getName())) {
            endings.add(new Ending.Failure("its thread " + thread.getName() + " has failed: " + failure));
        }
    }

    private void signalled(String name) {
        if (name.equals("HUP")) {
            LOG.info("Received SIGHUP, which changes nothing: the node reads changed certificates by itself");
            return;
        }
        if (signals.incrementAndGet() > 1) {
            halt.accept(name.equals("INT") ? 130 : 143);
        }
        endings.add(new Ending.Signal(name));
    }

    private static void forget(Thread hook) {
        try {
            boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The process is already ending, and the hook is running.
        }
    }
}
