package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;

/** Three real ZooKeeper servers, which show whether a program behaves in the same way without Holdfast. */
final class ZooKeeperNodes implements StoreNodes {
    private final Path folder;
    private final List<String> addresses =
            Stream.generate(() -> "127.0.0.1:" + Ports.free()).limit(3).toList();
    private final Map<String, LoggedProgram> running = new HashMap<>();

    /** Writes the configuration. {@link #heal} starts the servers. */
    ZooKeeperNodes(Path folder) throws IOException {
        this.folder = folder;
        List<String> config = new ArrayList<>(
                List.of("tickTime=2000", "initLimit=10", "syncLimit=5", "dataDir=./data", "admin.enableServer=false"));
        for (int id = 1; id <= addresses.size(); id++) {
            String address = addresses.get(id - 1);
            config.add("server." + id + "=127.0.0.1:" + Ports.free() + ":" + Ports.free() + ";" + address);
            Files.writeString(
                    Files.createDirectories(home(address).resolve("data")).resolve("myid"), id + "\n");
        }
        for (String address : addresses) {
            Files.write(home(address).resolve("zoo.cfg"), config);
        }
    }

    private Path home(String address) {
        return folder.resolve("zookeeper-" + addresses.indexOf(address));
    }

    @Override
    public String name() {
        return "real ZooKeeper";
    }

    @Override
    public List<String> addresses() {
        return addresses;
    }

    @Override
    public String leader() {
        return addresses.stream()
                .filter(address -> status(address).contains("Mode: leader"))
                .findFirst()
                .orElseThrow();
    }

    private static String status(String address) {
        URI server = URI.create("//" + address);
        try {
            return FourLetterWordMain.send4LetterWord(server.getHost(), server.getPort(), "srvr");
        } catch (IOException | SSLContextException notListening) {
            return "";
        }
    }

    @Override
    public void kill(String address) throws IOException {
        Objects.requireNonNull(running.remove(address)).close();
    }

    @Override
    public void heal() throws IOException {
        List<String> command = new InstalledProgram("zookeeper")
                .java(".")
                .running("org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg");
        for (String address : addresses) {
            if (!running.containsKey(address)) {
                running.put(address, new LoggedProgram(command, home(address)));
            }
        }
        await("ZooKeeper serves").untilAsserted(this::requireHealthy);
    }

    @Override
    public void requireHealthy() {
        assertThat(addresses).allMatch(address -> status(address).contains("Mode: "));
    }

    @Override
    public void close() throws IOException {
        for (LoggedProgram server : running.values()) {
            server.close();
        }
    }
}
