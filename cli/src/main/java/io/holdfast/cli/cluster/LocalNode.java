package io.holdfast.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.process.Executables;
import io.holdfast.cli.process.JavaProcess;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.statemachine.port.Ports;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A node on this machine: its folder, and its process while it runs.
 *
 * @param folder an absolute path
 * @param id the id of the node
 * @param clientPort the port for clients
 * @param raftPort the port for other nodes
 * @param httpPort the port for browsers and HTTP clients
 * @param isSecure whether it uses TLS; it then has a port for metrics too
 */
record LocalNode(Path folder, String id, int clientPort, int raftPort, int httpPort, boolean isSecure) {
    /** The port for metrics is this much above the port for clients. */
    static final int METRICS_OFFSET = 40;

    private static final String HOST = "127.0.0.1";

    /**
     * The JVM options of a node that is started without the launcher. That happens only if this process was not started
     * by the launcher either.
     */
    private static final List<String> DEFAULT_OPTIONS =
            List.of("-Xmx512m", "-XX:+ExitOnOutOfMemoryError", "--enable-native-access=ALL-UNNAMED");

    private static final int HIGHEST_PORT = 65_535;
    private static final int TAIL_BYTES = 16_384;
    private static final int CONNECT_TIMEOUT_MILLIS = 200;

    String endpoint() {
        return HOST + ":" + clientPort;
    }

    /** {@return the address of the console; empty if an earlier version made this node, which then has none} */
    Optional<String> console() {
        return address("http").map(it -> (isSecure ? "https://" : "http://") + it + "/");
    }

    /** {@return the address of a port, by its name under {@code bind}; empty if the node does not open it} */
    Optional<String> address(String name) {
        try {
            Matcher line = Pattern.compile("\n  " + name + ": '(" + Pattern.quote(HOST) + ":\\d+)'")
                    .matcher(Files.readString(config()));
            return line.find() ? Optional.of(line.group(1)) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    Path log() {
        return folder.resolve("node.log");
    }

    private Path config() {
        return folder.resolve("config.yaml");
    }

    private Path pidFile() {
        return folder.resolve("node.pid");
    }

    /**
     * {@return the process of this node, if it runs}
     *
     * <p>The pid in the file may belong to another process after a reboot. So the process must have been started with
     * the configuration of this node.
     */
    Optional<ProcessHandle> running() {
        try {
            return Files.exists(pidFile())
                    ? ProcessHandle.of(
                                    Long.parseLong(Files.readString(pidFile()).strip()))
                            .filter(ProcessHandle::isAlive)
                            .filter(this::hasOurConfig)
                    : Optional.empty();
        } catch (IOException | NumberFormatException e) {
            return Optional.empty(); // without a pid, the process cannot be found
        }
    }

    private boolean hasOurConfig(ProcessHandle process) {
        List<String> words = words(process);
        int option = words.indexOf("--config");
        return option > 0 && words.size() > option + 1 && words.get(option + 1).equals(config().toString());
    }

    private static List<String> words(ProcessHandle process) {
        Path commandLine = Path.of("/proc", Long.toString(process.pid()), "cmdline");
        try {
            if (Files.exists(commandLine)) {
                return Arrays.asList(Files.readString(commandLine, UTF_8).split("\0", -1)); // empty for a zombie
            }
        } catch (IOException e) {
            return List.of(); // the process has just ended
        }
        return process.info().arguments().map(Arrays::asList).orElse(List.of());
    }

    /** {@return a port of this node that another program uses} */
    Optional<Integer> portInUse() {
        // Earlier versions made nodes without ports for HTTP and the other protocols.
        Stream<Integer> ports = Files.exists(config())
                ? Stream.of(clientPort, raftPort)
                : Stream.concat(Stream.of(clientPort, raftPort), otherPorts().values().stream());
        return ports.filter(port -> !isFree(port)).findFirst();
    }

    /** {@return the other ports that a new node needs, by their name under {@code bind}} */
    private Map<String, Integer> otherPorts() {
        Map<String, Integer> ports = new LinkedHashMap<>(Map.of("http", httpPort));
        ProtocolPorts.ALL.stream()
                .filter(protocolPort -> !isOptional(protocolPort))
                .forEach(protocolPort -> ports.put(protocolPort.name(), clientPort + protocolPort.portOffset()));
        if (isSecure) {
            ports.put("metrics", clientPort + METRICS_OFFSET);
        }
        return ports;
    }

    /** The ports above those for metrics were not always reserved, so other programs and clusters can use them. */
    private static boolean isOptional(ProtocolPort protocolPort) {
        return protocolPort.portOffset() > METRICS_OFFSET;
    }

    private static boolean isFree(int port) {
        return port <= HIGHEST_PORT && Ports.tryToBind("127.0.0.1", port).isEmpty();
    }

    /**
     * Writes the configuration if there is none. Switches each optional port off if its number is taken, and on again
     * if it is free.
     *
     * @param messages gets a message for each port that is off
     */
    void configure(List<LocalNode> all, Consumer<String> messages) throws IOException {
        Files.createDirectories(folder);
        String before = Files.exists(config()) ? Files.readString(config()) : "";
        String text = before.isEmpty() ? newConfiguration(all) : before;
        for (ProtocolPort protocolPort : ProtocolPorts.ALL) {
            int port = clientPort + protocolPort.portOffset();
            String on = "\n  " + bindLine(protocolPort.name(), port);
            String off = "\n  # " + bindLine(protocolPort.name(), port);
            if (!isOptional(protocolPort) || !(text.contains(on) || text.contains(off))) {
                continue;
            }
            if (isFree(port)) {
                text = text.replace(off, on);
            } else {
                text = text.replace(on, off);
                messages.accept(
                        id + " starts without its port for " + protocolPort.protocol() + " clients, because port "
                                + port + (port > HIGHEST_PORT ? " does not exist" : " is in use by another program"));
            }
        }
        if (!text.equals(before)) {
            Files.writeString(config(), text);
        }
    }

    /** Not called by 'down', which runs without the classes of the server. */
    private String newConfiguration(List<LocalNode> all) {
        List<MemberConfig> members = all.stream()
                .map(it -> new MemberConfig(it.id, new HostPort(HOST, it.clientPort), new HostPort(HOST, it.raftPort)))
                .toList();
        Map<String, Integer> ports = otherPorts();
        ProtocolPorts.ALL.forEach(
                protocolPort -> ports.put(protocolPort.name(), clientPort + protocolPort.portOffset()));
        StringBuilder text =
                new StringBuilder(ConfigText.of(ClientOptions.LOCAL_CLUSTER, id, Path.of("data"), members) + "bind:\n");
        ports.forEach((name, port) -> text.append("  " + bindLine(name, port)));
        return text + (isSecure ? LocalCredentials.configuration(id) : "");
    }

    private static String bindLine(String name, int port) {
        return name + ": '" + HOST + ":" + port + "'\n";
    }

    /** {@return whether the node accepts connections of clients} */
    boolean isListening() {
        return Ports.accepts(HOST, clientPort, CONNECT_TIMEOUT_MILLIS);
    }

    /** Starts the process in a session of its own, so that it continues when this process and its terminal end. */
    Process start() throws IOException {
        List<String> session = Executables.ownSession()
                .or(() -> Executables.find("nohup").map(nohup -> List.of(nohup.toString())))
                .orElse(List.of());
        List<String> arguments = List.of("server", "--config", config().toString());
        ProcessBuilder node = JavaProcess.launcher(session, arguments)
                .orElseGet(() -> JavaProcess.builder(session, DEFAULT_OPTIONS, "io.holdfast.cli.Main", arguments));
        Process process = node.directory(folder.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .start();
        Files.writeString(pidFile(), process.pid() + "\n");
        return process;
    }

    /** Removes the pid file, after the process has ended. */
    void removePidFile() {
        try {
            Files.deleteIfExists(pidFile());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + pidFile(), e);
        }
    }

    /** {@return the last lines of the log} */
    String logTail(int lines) {
        try (RandomAccessFile file = new RandomAccessFile(log().toFile(), "r")) {
            file.seek(Math.max(0, file.length() - TAIL_BYTES));
            byte[] bytes = new byte[(int) (file.length() - file.getFilePointer())];
            file.readFully(bytes);
            List<String> all = new String(bytes, UTF_8).lines().toList();
            return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
        } catch (IOException e) {
            return "(" + log() + " cannot be read)";
        }
    }
}
