package io.holdfast.support.server;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;

/** Three real ZooKeeper servers on 127.0.0.1. */
public final class ZooKeeperServers implements AutoCloseable {
    private static final int SIZE = 3;

    private final Servers servers;
    private final List<String> command;
    private final List<String> addresses = new ArrayList<>();
    private final List<String> config = new ArrayList<>(
            List.of("tickTime=2000", "initLimit=10", "syncLimit=5", "dataDir=./data", "admin.enableServer=false"));

    /**
     * Prepares an ensemble, which {@link #start} starts.
     *
     * @param java makes the command of a JVM with ZooKeeper's jars from a main class and its argument
     * @param settings further lines of the configuration
     */
    public ZooKeeperServers(
            Path folder, BiFunction<String, String, List<String>> java, IntSupplier freePorts, String... settings) {
        servers = new Servers(folder);
        command = java.apply("org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg");
        config.addAll(List.of(settings));
        for (int id = 1; id <= SIZE; id++) {
            addresses.add("127.0.0.1:" + freePorts.getAsInt());
            config.add("server." + id + "=127.0.0.1:" + freePorts.getAsInt() + ":" + freePorts.getAsInt() + ";"
                    + addresses.getLast());
        }
    }

    /** {@return host:port of each server for clients} */
    public List<String> addresses() {
        return List.copyOf(addresses);
    }

    /** Starts the servers that do not run, and waits until all serve. */
    public void start() throws IOException {
        for (int id = 1; id <= SIZE; id++) {
            if (!servers.isRunning(name(id))) {
                Path home = servers.folder(name(id));
                Files.writeString(Files.createDirectories(home.resolve("data")).resolve("myid"), id + "\n");
                Files.write(home.resolve("zoo.cfg"), config);
                servers.start(name(id), command);
            }
        }
        servers.await("ZooKeeper serves", this::isHealthy);
    }

    private static String name(int id) {
        return "zookeeper-" + id;
    }

    /** {@return whether each server leads or follows} */
    public boolean isHealthy() {
        return addresses.stream().allMatch(address -> status(address).contains("Mode: "));
    }

    /** {@return the address of the leader} */
    public String leader() {
        return addresses.stream()
                .filter(ZooKeeperServers::leads)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("ZooKeeper has no leader"));
    }

    /** {@return whether the server with this address leads} */
    public static boolean leads(String address) {
        return status(address).contains("Mode: leader");
    }

    /** {@return the process of the server with this address} */
    public ProcessHandle process(String address) {
        return servers.process(name(addresses.indexOf(address) + 1));
    }

    private static String status(String address) {
        URI server = URI.create("//" + address);
        try {
            return FourLetterWordMain.send4LetterWord(server.getHost(), server.getPort(), "srvr");
        } catch (IOException | SSLContextException notListening) {
            return "";
        }
    }

    /** Sends SIGKILL to the server with this address. */
    public void kill(String address) {
        servers.kill(name(addresses.indexOf(address) + 1));
    }

    /** {@return the processes that have not ended} */
    public List<ProcessHandle> processes() {
        return servers.running();
    }

    @Override
    public void close() {
        servers.stop();
    }
}
