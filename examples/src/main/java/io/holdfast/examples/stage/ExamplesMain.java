package io.holdfast.examples.stage;

import io.holdfast.cli.data.PostgresUrl;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.process.GracefulStop;
import io.holdfast.examples.mixed.FiveClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;

/** The {@code holdfast-examples} command. */
@Command(
        name = "holdfast-examples",
        description = "Runs the programs in examples/ with faults, on three nodes and a PostgreSQL that it starts.",
        scope = ScopeType.INHERIT,
        usageHelpAutoWidth = true,
        synopsisSubcommandLabel = "STORY",
        footer = {
            "",
            "Exit code: 0 all results are as expected, 1 they are not, 2 bad input.",
            "",
            "Examples:",
            "  holdfast-examples mixed",
            "  holdfast-examples flash-sale",
            "  holdfast-examples flash-sale --leader-kills 3",
            "  holdfast-examples flash-sale --postgres postgresql://me@localhost/test"
        })
public final class ExamplesMain {
    @Option(names = "--help", usageHelp = true, scope = ScopeType.INHERIT, description = "Show this help.")
    @SuppressWarnings("unused") // picocli uses it
    private boolean wantsHelp;

    @Option(
            names = "--postgres",
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            converter = Url.class,
            description =
                    "A PostgreSQL to use instead. The command creates a schema holdfast_examples there, and drops it.")
    private Optional<String> postgres = Optional.empty();

    @Option(
            names = "--leader-kills",
            paramLabel = "N",
            scope = ScopeType.INHERIT,
            defaultValue = "0",
            description = "How often the leader is killed (default: ${DEFAULT-VALUE}).")
    private int leaderKills;

    @Option(
            names = "--lease",
            paramLabel = "DURATION",
            scope = ScopeType.INHERIT,
            defaultValue = "10s",
            converter = Durations.Converter.class,
            description = "Lease time of the programs (default: ${DEFAULT-VALUE}).")
    private Duration lease = Duration.ofSeconds(10);

    private ExamplesMain() {}

    /**
     * Runs one command and ends the process with its exit code.
     *
     * @param arguments as the shell gave them
     */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ExamplesMain())
                .setExecutionExceptionHandler((failure, line, parsed) -> failed(failure))
                .execute(arguments));
    }

    private static int failed(Exception failure) throws Exception {
        if (failure instanceof IllegalStateException) { // its message is for people
            System.err.println("holdfast-examples: " + failure.getMessage());
            return 1;
        }
        throw failure;
    }

    @Command(name = "flash-sale", description = "Many buyers, few tickets, several ticket offices.")
    int flashSale(
            @Option(names = "--buyers", defaultValue = "200", description = "How many (default: ${DEFAULT-VALUE}).")
                    int buyers,
            @Option(names = "--tickets", defaultValue = "50", description = "How many (default: ${DEFAULT-VALUE}).")
                    int tickets,
            @Option(names = "--offices", defaultValue = "4", description = "Processes (default: ${DEFAULT-VALUE}).")
                    int offices) {
        return play(new FlashSale(buyers, tickets, offices, lease, leaderKills));
    }

    @Command(
            name = "subscriptions",
            description = "Three messages order each renewal; several workers handle them, and some are killed.")
    int subscriptions(
            @Option(
                            names = "--subscriptions",
                            defaultValue = "200",
                            description = "How many (default: ${DEFAULT-VALUE}).")
                    int subscriptions,
            @Option(names = "--workers", defaultValue = "4", description = "Processes (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--worker-kills",
                            defaultValue = "3",
                            description = "Workers that are killed in each batch (default: ${DEFAULT-VALUE}).")
                    int workerKills) {
        return play(new SubscriptionRenewal(subscriptions, workers, workerKills, lease, leaderKills));
    }

    @Command(name = "pause", description = "The frozen worker of 'holdfast demo', with PostgreSQL and killed leaders.")
    int pause(
            @Option(
                            names = "--pause",
                            paramLabel = "DURATION",
                            defaultValue = "15s",
                            converter = Durations.Converter.class,
                            description = "Shortest time for which the worker is frozen (default: ${DEFAULT-VALUE}).")
                    Duration pause) {
        return play(new FrozenWorkerStory(lease, pause, leaderKills));
    }

    @Command(
            name = "video",
            description = "A hundred workers render videos for 30 s to 15 min each; some hang, some are killed.")
    int video(
            @Option(names = "--videos", defaultValue = "300", description = "How many (default: ${DEFAULT-VALUE}).")
                    int videos,
            @Option(
                            names = "--speed",
                            defaultValue = "60",
                            description =
                                    "How many times faster a render runs than in reality (default: ${DEFAULT-VALUE}).")
                    int speed) {
        return play(new VideoPipeline(videos, 5, 20, speed, lease, leaderKills));
    }

    @Command(
            name = "mixed",
            description = "A Redis, an etcd, a ZooKeeper, an HTTP and a Java client take one lock in turn."
                    + " Uses the cluster of 'holdfast up', and no faults.")
    int mixed(
            @Option(
                            names = "--port",
                            defaultValue = "7400",
                            description = "As for 'holdfast up' (default: ${DEFAULT-VALUE}).")
                    int port)
            throws InterruptedException {
        IntFunction<String> address = distance -> {
            int own = port + distance + 1;
            try (Socket probe = new Socket(InetAddress.getLoopbackAddress(), own)) {
                return "127.0.0.1:" + probe.getPort();
            } catch (IOException | IllegalArgumentException e) {
                throw new IllegalStateException("no node listens on port " + own + "; run './holdfast up' first", e);
            }
        };
        var unused = LoggerFactory.getILoggerFactory(); // it complains if several threads start it at once
        try {
            FiveClients.run(
                    new FiveClients.Addresses(
                            address.apply(20),
                            address.apply(50),
                            address.apply(60),
                            address.apply(30),
                            address.apply(0)),
                    ExamplesMain::tell);
            return 0;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a client has failed: " + e.getCause(), e);
        }
    }

    private int play(Story story) {
        try {
            Figures figures = GracefulStop.run(() -> {
                try (Stage stage = Stage.open(postgres, ExamplesMain::tell)) {
                    return stage.play(story);
                }
            });
            System.out.println(figures);
            return figures.areRight() ? 0 : 1;
        } catch (InterruptedException e) {
            return 1; // the user has stopped the command
        }
    }

    private static void tell(String line) {
        System.out.println(line);
    }

    /** Reads the URL of a database as {@code holdfast demo} does. */
    private static final class Url implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            try {
                return PostgresUrl.of(text).withProperties();
            } catch (RuntimeException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }
}
