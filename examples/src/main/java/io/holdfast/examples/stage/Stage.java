package io.holdfast.examples.stage;

import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Watch;
import io.holdfast.client.WatchRequest;
import io.holdfast.examples.Surroundings;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.ProgramProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** Runs three real nodes, a PostgreSQL server, and the processes of an application. Used by one thread. */
public final class Stage implements AutoCloseable {
    private static final int NODES = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(50);

    /** How long no lease expires after an election. */
    private static final Duration FAILOVER_GRACE = Duration.ofSeconds(1);

    private final Path folder;
    private final Consumer<String> lines;
    private final StageDatabase database;
    private final RealCluster cluster;
    private final HoldfastClient client;
    private final GrantLog grants = new GrantLog();
    private final Watch watch;
    private final List<ProgramProcess> programs = new ArrayList<>();
    private final long began = System.nanoTime();
    private Duration standstill = Duration.ZERO;
    private boolean keepsFolder;

    private Stage(Path folder, Consumer<String> lines, StageDatabase database, RealCluster cluster) {
        this.folder = folder;
        this.lines = lines;
        this.database = database;
        this.cluster = cluster;
        this.client = HoldfastClient.connect(cluster.endpoints().split(",", -1));
        this.watch = client.watches().watch(WatchRequest.ofPrefix(""), grants);
    }

    /**
     * Starts the cluster and the database.
     *
     * @param postgres the JDBC URL of a database; if empty, a server is started
     * @param lines gets the output
     */
    public static Stage open(Optional<String> postgres, Consumer<String> lines) {
        lines.accept("Starting three nodes and PostgreSQL.");
        Path folder = TemporaryFolder.create("examples").path();
        StageDatabase database = StageDatabase.open(postgres);
        try {
            RealCluster cluster = RealCluster.start(folder.resolve("nodes"), NODES, JavaCommand.likeThisJvm());
            return new Stage(folder, lines, database, cluster);
        } catch (RuntimeException e) {
            database.close();
            throw e;
        }
    }

    StageDatabase database() {
        return database;
    }

    /** {@return the endpoints of the cluster, separated by commas} */
    String endpoints() {
        return cluster.endpoints();
    }

    /** Prints a line of the story. */
    void say(String line) {
        lines.accept(String.format(Locale.ROOT, "%6.1fs  %s", (System.nanoTime() - began) / 1e9, line));
    }

    /** Starts a process of the application. */
    ProgramProcess start(Class<?> program, Duration lease, Map<String, String> settings, Consumer<String> heard) {
        Map<String, String> environment = new HashMap<>(settings);
        environment.put(Surroundings.ENDPOINTS, cluster.endpoints());
        environment.put(Surroundings.DATABASE, database.url());
        environment.put(Surroundings.LEASE, lease.toString());
        JavaCommand java = JavaCommand.likeThisJvm()
                .with("-Dlogback.configurationFile=io/holdfast/examples/stage/logback-programs.xml");
        ProgramProcess process = ProgramProcess.start(java, program, environment, programsLog(), heard);
        programs.add(process);
        return process;
    }

    /** {@return the grants since the stage was opened} */
    GrantLog grants() {
        return grants;
    }

    /** Kills the leader, and starts it again when there is a new leader. */
    void killLeader() {
        NodeProcess leader = cluster.leader();
        long killed = System.nanoTime();
        leader.kill();
        NodeProcess next = cluster.leader();
        Duration leaderless = Duration.ofNanos(System.nanoTime() - killed);
        standstill = standstill.plus(leaderless).plus(FAILOVER_GRACE);
        say("the leader, " + leader.id() + ", is killed; " + next.id() + " is the new leader after "
                + leaderless.toMillis() + " ms");
        long index = appliedIndex(next);
        leader.start();
        await(leader.id() + " has caught up", () -> appliedIndex(leader) >= index);
    }

    private static long appliedIndex(NodeProcess node) {
        return node.status().map(it -> it.getAppliedIndex()).orElse(0L);
    }

    /** {@return for how long no lease could expire, because there was no leader or a new one} */
    Duration standstill() {
        return standstill;
    }

    /**
     * Freezes a process for a time, as a long garbage collection does. The time during which no lease expires is added.
     */
    void freeze(ProgramProcess program, Duration pause, Runnable meanwhile) throws InterruptedException {
        Duration before = standstill;
        long frozen = System.nanoTime();
        program.freeze();
        say("process " + program.pid() + " is frozen (SIGSTOP)");
        meanwhile.run();
        Duration whole = pause.plus(standstill).minus(before);
        Thread.sleep(Math.max(0, (frozen + whole.toNanos() - System.nanoTime()) / 1_000_000));
        program.wake();
        say("process " + program.pid() + " continues after " + (System.nanoTime() - frozen) / 1_000_000 + " ms");
    }

    /** Tells processes to finish their work, and waits for their end. */
    void finish(List<ProgramProcess> some) {
        for (ProgramProcess program : some) {
            int code = program.finish(TIMEOUT);
            if (code != 0) {
                throw new IllegalStateException("process " + program.pid() + " ended with exit code " + code);
            }
        }
    }

    /** Waits until a condition is true. */
    void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .pollDelay(Duration.ZERO)
                .pollInterval(LOOK)
                .atMost(TIMEOUT)
                .until(condition);
    }

    /**
     * Plays a story. If it fails, logs and data stay on disk.
     *
     * @param story a story that was not played yet
     * @return the results
     */
    public Figures play(Story story) throws InterruptedException {
        try {
            Figures figures = story.play(this);
            if (!figures.areRight()) {
                keepFolder();
            }
            return figures;
        } catch (RuntimeException e) {
            if (!Thread.currentThread().isInterrupted()) {
                keepFolder();
            }
            throw e;
        }
    }

    private void keepFolder() {
        keepsFolder = true;
        cluster.keepFolder();
        say("the story failed; the logs are in " + folder);
    }

    /** Stops all processes. Clears the interrupted state of this thread. */
    @Override
    public void close() {
        Thread.interrupted(); // an interrupted thread could not wait for the end of the processes
        programs.forEach(ProgramProcess::close);
        watch.close();
        client.close();
        cluster.close();
        database.close();
        if (!keepsFolder) {
            try {
                Files.deleteIfExists(programsLog());
                Files.delete(folder);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot remove " + folder, e);
            }
        }
    }

    private Path programsLog() {
        return folder.resolve("programs.log");
    }
}
