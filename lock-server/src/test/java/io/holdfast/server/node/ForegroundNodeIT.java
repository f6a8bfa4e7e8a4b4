package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** How a process with a node in it ends. */
class ForegroundNodeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final List<Integer> halts = new CopyOnWriteArrayList<>();
    private final ForegroundNode process = new ForegroundNode(new PrintStream(err, true, UTF_8), halts::add);
    private final CompletableFuture<Consumer<String>> signals = new CompletableFuture<>();

    @TempDir
    Path root;

    @Test
    void a_signal_stops_the_node_with_a_successful_exit() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        CompletableFuture<Integer> exit = run(config.file(), false);
        await().atMost(PATIENCE).until(() -> isListening(config));

        signals.get().accept("TERM");

        assertThat(exit).succeedsWithin(PATIENCE).isEqualTo(0);
        assertThat(isListening(config)).isFalse();
        assertThat(halts).isEmpty();
        DataFolder.open(config).close(); // the node has released it
    }

    @Test
    void the_node_stops_if_an_essential_thread_fails() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        CompletableFuture<Integer> exit = run(config.file(), false);
        await().atMost(PATIENCE).until(() -> isListening(config));
        Thread proposer = Thread.getAllStackTraces().keySet().stream()
                .filter(it -> it.getName().endsWith("proposer"))
                .findFirst()
                .orElseThrow();

        process.threadFailed(Thread.currentThread(), new StackOverflowError("harmless"));
        process.threadFailed(proposer, new StackOverflowError("deep"));

        assertThat(exit).succeedsWithin(PATIENCE).isEqualTo(ForegroundNode.FAILED);
        assertThat(err.toString(UTF_8)).contains("the node stops: its thread holdfast-proposer has failed");
    }

    @Test
    void the_process_of_a_node_forgets_an_address_after_2_seconds() throws Exception {
        Path hosts = Files.writeString(root.resolve("hosts"), "127.0.0.1 peer\n");
        Process java = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.net.hosts.file=" + hosts,
                        "-cp",
                        System.getProperty("java.class.path"),
                        MovingPeer.class.getName(),
                        hosts.toString())
                .redirectErrorStream(true)
                .start();

        assertThat(new String(java.getInputStream().readAllBytes(), UTF_8))
                .contains("from 127.0.0.1 to 127.0.0.2; gRPC: 2 s");
    }

    /** Looks up a name before and after it gets another address. The JVM reads its settings only once. */
    static final class MovingPeer {
        public static void main(String[] arguments) throws Exception {
            Path hosts = Path.of(arguments[0]);
            var unused = ForegroundNode.run(hosts.resolveSibling("missing.yaml"), false, System.err, handler -> {});
            String before = InetAddress.getAllByName("peer")[0].getHostAddress();
            Files.writeString(hosts, "127.0.0.2 peer\n");
            Thread.sleep(2_100); // the scenario
            System.out.println("from " + before + " to " + InetAddress.getAllByName("peer")[0].getHostAddress()
                    + "; gRPC: " + System.getProperty("networkaddress.cache.ttl") + " s");
        }

        private MovingPeer() {}
    }

    @Test
    void a_hangup_neither_stops_the_node_nor_counts_as_a_first_signal() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        CompletableFuture<Integer> exit = run(config.file(), false);
        await().atMost(PATIENCE).until(() -> isListening(config));

        signals.get().accept("HUP");
        signals.get().accept("HUP");
        signals.get().accept("TERM");

        assertThat(exit).succeedsWithin(PATIENCE).isEqualTo(0);
        assertThat(halts).isEmpty();
    }

    @Test
    void a_second_signal_ends_the_process_at_once() throws Exception {
        CompletableFuture<Integer> exit = run(TestNode.file(root, "n1", root.resolve("data")), false);
        Consumer<String> signal = signals.get();

        signal.accept("TERM");
        assertThat(halts).isEmpty();
        signal.accept("INT");
        signal.accept("TERM");

        assertThat(halts).containsExactly(130, 143);
        assertThat(exit).succeedsWithin(PATIENCE).isEqualTo(0);
    }

    @Test
    void a_node_that_cannot_start_says_why() throws Exception {
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        Files.createDirectory(root.resolve("data"));
        Files.createFile(root.resolve("data").resolve("mine"));

        assertThat(run(file, false)).succeedsWithin(PATIENCE).isEqualTo(2);

        assertThat(err.toString(UTF_8))
                .startsWith("holdfast: " + file + ": data is ")
                .contains("it contains mine");
    }

    @Test
    void a_node_that_rejoins_says_where_its_old_data_is() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        DataFolder.open(config).close();
        Files.writeString(config.data().resolve("mark"), "old", UTF_8);

        CompletableFuture<Integer> exit = run(config.file(), true);
        await().atMost(PATIENCE).until(() -> isListening(config));
        signals.get().accept("INT");

        assertThat(exit).succeedsWithin(PATIENCE).isEqualTo(0);
        Path aside;
        try (Stream<Path> files = Files.list(root)) {
            aside = files.filter(it -> String.valueOf(it.getFileName()).startsWith("data.aside-"))
                    .findFirst()
                    .orElseThrow();
        }
        assertThat(aside.resolve("mark")).hasContent("old");
        assertThat(config.data().resolve("mark")).doesNotExist();
        assertThat(err.toString(UTF_8))
                .contains("holdfast: the old data is now in " + aside + "; nothing of it was deleted");
    }

    @Test
    void two_threads_can_close_a_node_at_the_same_time() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        Node node = Node.start(config, reason -> {});

        CompletableFuture<Void> first = CompletableFuture.runAsync(node::close, Thread::startVirtualThread);
        CompletableFuture<Void> second = CompletableFuture.runAsync(node::close, Thread::startVirtualThread);

        // Whichever returns first: the node has stopped by then.
        CompletableFuture.anyOf(first, second).get();
        DataFolder.open(config).close();
        assertThat(CompletableFuture.allOf(first, second)).succeedsWithin(PATIENCE);
    }

    @Test
    void a_node_waits_for_its_address_until_a_signal_or_the_time_limit() throws Exception {
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        // A test network (RFC 5737), which no machine has.
        Files.writeString(
                file,
                "bind: {client: '192.0.2.1:7401'}\naccess: {open-to-everybody: all}\n",
                StandardOpenOption.APPEND);
        PrintStream errors = new PrintStream(err, true, UTF_8);

        Logger log = (Logger) await("the start of logging")
                .pollInSameThread()
                .until(() -> LoggerFactory.getLogger(ForegroundNode.class), Logger.class::isInstance);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            assertThat(process.run(file, false, handler -> handler.accept("TERM")))
                    .isZero();
        } finally {
            log.detachAppender(lines);
        }
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.matches("Waiting up to 120 s for .* has no address 192\\.0\\.2\\.1.*"));
        assertThat(err.toString(UTF_8)).isEmpty();

        assertThat(new ForegroundNode(errors, halts::add, Duration.ofMillis(1)).run(file, false, handler -> {}))
                .isEqualTo(2);
        assertThat(err.toString(UTF_8)).contains("this machine has no address 192.0.2.1");

        assertThat(ForegroundNode.check(file, errors, errors)).isZero();
        assertThat(err.toString(UTF_8)).contains("warning: port 7401 (bind.client, 192.0.2.1:7401) cannot be used");
    }

    @Test
    void a_node_does_not_wait_for_a_port_that_is_in_use() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        try (ServerSocket other =
                new ServerSocket(config.get(ConfigKeys.BIND_CLIENT).port(), 1, InetAddress.getLoopbackAddress())) {
            assertThat(other.isBound()).isTrue();
            assertThat(run(config.file(), false)).succeedsWithin(PATIENCE).isEqualTo(2);
        }
    }

    private CompletableFuture<Integer> run(Path file, boolean rejoin) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return process.run(file, rejoin, signals::complete);
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                },
                task -> new Thread(task, "node-under-test").start());
    }

    private static boolean isListening(ServerConfig config) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(
                            config.get(ConfigKeys.BIND_CLIENT).host(),
                            config.get(ConfigKeys.BIND_CLIENT).port()),
                    1_000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
