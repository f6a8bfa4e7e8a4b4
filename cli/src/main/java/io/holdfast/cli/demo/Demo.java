package io.holdfast.cli.demo;

import io.holdfast.cli.cluster.LocalCluster;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LockRequest;
import io.holdfast.client.TokenCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Plays the demo on a temporary cluster: a worker that is frozen while it holds a lock, and a leader that is killed.
 */
final class Demo {
    private static final int NODES = 3;
    private static final int LOWEST_PORT = 24_000; // above the ports that Ports.free promises to others
    private static final int HIGHEST_PORT = 31_000; // below the ports that systems give to clients
    private static final int MAX_TRIES = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String LOCK = "tickets/8";

    /**
     * For the part with the leader. A short TTL of the user could end before a busy machine has elected the next
     * leader.
     */
    private static final Duration LEADER_TTL = Duration.ofSeconds(10);

    private final Duration ttl;
    private final Consumer<String> lines;
    private final long startNanos = System.nanoTime();

    /**
     * Creates a demo.
     *
     * @param ttl the lease time of the workers
     * @param lines gets the story
     */
    Demo(Duration ttl, Consumer<String> lines) {
        this.ttl = ttl;
        this.lines = lines;
    }

    /**
     * Plays the demo, and removes everything that it has created.
     *
     * @param postgres the JDBC URL of the database for the stock; if empty, a service in this process has the stock
     * @throws CommandFailure if a step failed
     */
    void play(Optional<String> postgres) throws InterruptedException {
        try (TemporaryFolder folder = TemporaryFolder.create("demo")) {
            LocalCluster cluster = new LocalCluster(folder.path().resolve("cluster"), this::say);
            try {
                LocalCluster.Up up = start(cluster);
                say("a temporary cluster runs: three nodes, each a process with a log on disk; "
                        + up.status().leader().orElse("no node") + " is the leader");
                try (StockService service = new StockService();
                        Stock stock = Stock.at(postgres.orElse(service.address()))) {
                    FrozenWorker story =
                            new FrozenWorker(up.endpoints(), ttl, postgres.orElse(service.address()), stock, this::say);
                    stock.create();
                    try {
                        story.play(false, Duration.ZERO, () -> {});
                        story.play(true, Duration.ZERO, () -> {});
                    } finally {
                        stock.drop();
                    }
                }
                killLeader(up.endpoints(), cluster.root());
                say("every step succeeded");
            } finally {
                boolean unused = Thread.interrupted(); // an interrupted thread could not wait for the nodes to stop
                cluster.down();
            }
        }
    }

    /** Starts the nodes on free ports. */
    private static LocalCluster.Up start(LocalCluster cluster) throws InterruptedException {
        for (int tries = 1; ; tries++) {
            int port = ThreadLocalRandom.current().nextInt(LOWEST_PORT, HIGHEST_PORT);
            try {
                return cluster.up(Optional.of(NODES), Optional.of(port), false, true, TIMEOUT);
            } catch (CommandFailure e) {
                if (!e.field().equals("port") || tries == MAX_TRIES) {
                    throw e;
                }
            }
        }
    }

    /** Kills the leader while a client holds a lock, and checks that the client still holds it. */
    private void killLeader(String endpoints, Path nodes) throws InterruptedException {
        say("");
        say("THE LEADER IS KILLED");
        try (HoldfastClient client = HoldfastClient.connect(endpoints.split(",", -1))) {
            Grant grant = acquire(client, "C");
            say("C holds " + LOCK + " with token " + grant.token() + " and a lease of " + Durations.text(LEADER_TTL));
            KeepAlive keepAlive = client.keepAlive(grant, (lost, reason) -> {});
            try {
                String killed = client.clusterStatus().leader().orElseThrow(() -> failure("there is no leader"));
                long killedAt = System.nanoTime();
                kill(nodes.resolve(killed).resolve("node.pid"));
                say("the leader, " + killed + ", is killed (SIGKILL)");
                String next = awaitLeader(client, killed);
                say(next + " is the new leader after " + (System.nanoTime() - killedAt) / 1_000_000 + " ms");
                TokenCheck check = client.check(LOCK, grant.token());
                require(check instanceof TokenCheck.Current, "the lock did not survive: " + check);
                require(grant.isHeld(), "the lease was not renewed in time");
                Acquisition other = client.acquire(LockRequest.of(LOCK).withTtl(LEADER_TTL));
                require(other instanceof Acquisition.NotGranted, "a second client got the lock, too");
                say("C still holds the lock with the same token; other clients do not get it");
            } finally {
                keepAlive.close();
            }
            client.release(grant);
            Grant later = acquire(client, "D");
            require(later.token() > grant.token(), "the next token, " + later.token() + ", is not greater");
            say("C releases the lock, and D gets it with token " + later.token()
                    + ": tokens also increase when the leader changes");
            client.release(later);
        }
    }

    private static Grant acquire(HoldfastClient client, String label) throws InterruptedException {
        Acquisition acquisition =
                client.acquire(LockRequest.of(LOCK).withTtl(LEADER_TTL).withLabel(label));
        if (acquisition instanceof Acquisition.Granted granted) {
            return granted.grant();
        }
        throw failure(label + " did not get " + LOCK + ": " + acquisition);
    }

    private static void kill(Path pidFile) {
        try {
            ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()))
                    .ifPresent(ProcessHandle::destroyForcibly);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + pidFile, e);
        }
    }

    private static String awaitLeader(HoldfastClient client, String killed) throws InterruptedException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - end < 0) {
            Optional<String> leader = client.clusterStatus().leader().filter(it -> !it.equals(killed));
            if (leader.isPresent()) {
                return leader.get();
            }
            Thread.sleep(20);
        }
        throw failure("the other nodes elected no leader");
    }

    private void say(String line) {
        lines.accept(String.format(Locale.ROOT, "%6.1fs  %s", (System.nanoTime() - startNanos) / 1e9, line));
    }

    static void require(boolean isRight, String problem) {
        if (!isRight) {
            throw failure(problem);
        }
    }

    /** {@return the failure of a step} */
    static CommandFailure failure(String problem) {
        return new CommandFailure(ExitCode.NO, "DEMO_FAILED", "", problem);
    }
}
