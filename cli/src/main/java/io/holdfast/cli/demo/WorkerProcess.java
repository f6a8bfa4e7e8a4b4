package io.holdfast.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.process.JavaProcess;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LockRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A worker in a process of its own, which the demo can freeze. Closing it kills the process. */
final class WorkerProcess implements AutoCloseable {
    /**
     * The variable with the address of the stock. The address may contain a password, which the command line would show
     * to all users.
     */
    private static final String ADDRESS = "HOLDFAST_DEMO_STOCK";

    private final Process process;
    private final BufferedReader output;

    WorkerProcess(String stockAddress, String endpoints, Duration ttl, String label, boolean isGuarded) {
        ProcessBuilder builder = JavaProcess.builder(
                List.of(),
                List.of(
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-XX:-UsePerfData",
                        "-Dslf4j.internal.verbosity=ERROR"),
                WorkerProcess.class.getName(),
                List.of(endpoints, Long.toString(ttl.toMillis()), label, Boolean.toString(isGuarded)));
        builder.environment().put(ADDRESS, stockAddress);
        try {
            process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + label, e);
        }
        output = process.inputReader(UTF_8);
    }

    long pid() {
        return process.pid();
    }

    /** Reads the next line, which must begin with this text, and returns the rest of it. */
    String read(String beginning) {
        try {
            String line = Optional.ofNullable(output.readLine()).orElse("nothing");
            Demo.require(
                    line.startsWith(beginning),
                    "worker " + pid() + " printed \"" + line + "\" instead of \"" + beginning + "\"");
            return line.substring(beginning.length()).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the output of worker " + pid(), e);
        }
    }

    /**
     * Stops all threads. One thread receives the signal, and the others run on until then; so this waits until the
     * process is stopped.
     */
    void freeze() throws InterruptedException {
        run("kill -STOP $0 && until ps -o stat= -p $0 | grep -q ^T; do kill -0 $0 || exit; sleep 0.01; done");
    }

    void resume() throws InterruptedException {
        run("kill -CONT $0");
    }

    private void run(String script) throws InterruptedException {
        try {
            Process shell = new ProcessBuilder("sh", "-c", script, Long.toString(pid())).start();
            Demo.require(shell.waitFor() == 0, "worker " + pid() + " has ended, or cannot be frozen");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run sh", e);
        }
    }

    /** Lets the worker write; a frozen worker does so when it continues. */
    void allowWrite() {
        try {
            process.getOutputStream().write('\n');
            process.getOutputStream().flush();
        } catch (IOException e) {
            throw new UncheckedIOException("worker " + pid() + " has ended", e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /**
     * The worker itself. It acquires the lock, looks at the stock, waits for a line on stdin, sells a ticket, and
     * releases the lock, as an application does that checks its lock before it writes.
     *
     * <p>It prints {@code held TOKEN}, {@code looked AMOUNT HELD}, then {@code sold} or {@code refused REASON}.
     *
     * @param arguments endpoints, TTL in ms, label, and whether the guard is used
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        LockRequest request = LockRequest.of("tickets/7")
                .withTtl(Duration.ofMillis(Long.parseLong(arguments[1])))
                .withMaxWait(Duration.ofMinutes(5))
                .withLabel(arguments[2]);
        boolean isGuarded = Boolean.parseBoolean(arguments[3]);
        try (HoldfastClient client = HoldfastClient.connect(arguments[0].split(",", -1));
                Stock stock = Stock.at(System.getenv(ADDRESS))) {
            Acquisition acquisition = client.acquire(request);
            if (!(acquisition instanceof Acquisition.Granted granted)) {
                System.out.println("not granted: " + acquisition);
                return;
            }
            Grant grant = granted.grant();
            System.out.println("held " + grant.token());
            KeepAlive keepAlive = client.keepAlive(grant, (lost, reason) -> {});
            try {
                System.out.println("looked " + stock.look(grant.token(), isGuarded) + " " + grant.isHeld());
                new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine(); // it is frozen here
                Optional<String> refusal = stock.sell(grant.token(), isGuarded);
                System.out.println(refusal.map(reason -> "refused " + reason).orElse("sold"));
            } finally {
                keepAlive.close();
            }
            client.release(grant);
        }
    }
}
