package io.holdfast.jepsen.run;

import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.LoadMain;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.process.ClientProcess;
import io.holdfast.jepsen.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.awaitility.Awaitility;

/** The clients of a run, in processes of their own. */
final class ClientLoad implements AutoCloseable {
    /** A call takes at most its wait and the time in which a client looks for a leader. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    /** On a busy machine, a process with the clients of all ports needs more than a minute to start. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration POLL = Duration.ofMillis(20);

    private final Path folder;
    private final List<ClientProcess> processes;

    /**
     * Starts the clients.
     *
     * @param hosts one for each process
     * @param endpoints of the nodes; empty if the clients use the locks of a real Redis
     * @param ports the addresses for the clients of each other protocol, by the name of its port
     * @param resources the address of what the locks of a workload protect; empty if there is nothing
     * @param originNanos when the history began, in terms of {@link System#nanoTime()}
     */
    ClientLoad(
            RunSpec spec,
            Path folder,
            JavaCommand java,
            List<NetworkHost> hosts,
            List<String> endpoints,
            Map<String, List<String>> ports,
            Function<Workload, String> resources,
            long originNanos) {
        this.folder = folder;
        List<LoadMain.Task> tasks = spec.workloads().stream()
                .map(it -> new LoadMain.Task(it, resources.apply(it)))
                .toList();
        Random seeds = new Random(spec.seed());
        processes = new ArrayList<>();
        for (int i = 0; i < hosts.size(); i++) {
            int clients = spec.clients() / hosts.size() + (i < spec.clients() % hosts.size() ? 1 : 0);
            long seed = seeds.nextLong();
            String host = hosts.get(i).name();
            processes.add(new ClientProcess(hosts.get(i), folder, life -> {
                String name = host + "-" + life;
                String journal = journal(name).toString();
                var order = new LoadMain.Order(
                        name,
                        tasks,
                        seed + life,
                        clients,
                        spec.clients(),
                        spec.hasSeparateConnections(),
                        spec.thinkMillis(),
                        endpoints,
                        ports,
                        originNanos,
                        journal);
                return java.running(LoadMain.class.getName(), order.argument());
            }));
        }
        processes.forEach(ClientProcess::start);
    }

    private Path journal(String process) {
        return folder.resolve(process + ".jsonl");
    }

    /** Returns when each process has called the store. */
    void awaitCalls() {
        Awaitility.await("the first calls of all clients")
                .pollInterval(POLL)
                .atMost(START_TIMEOUT)
                .until(() -> processes.stream()
                        .allMatch(it -> journal(it.name() + "-1").toFile().length() > 0));
    }

    List<ClientProcess> processes() {
        return processes;
    }

    /** Stops all clients after their present calls, and returns their history. */
    RunHistory stop() throws IOException {
        processes.forEach(ClientProcess::stop);
        processes.forEach(client -> client.awaitStop(STOP_TIMEOUT));
        List<RunHistory> parts = new ArrayList<>();
        try (var journals = Files.newDirectoryStream(folder, "c*-*.jsonl")) {
            for (Path journal : journals) {
                parts.add(RunHistory.read(journal));
                Files.delete(journal);
            }
        }
        return RunHistory.merged(parts);
    }

    @Override
    public void close() {
        processes.forEach(ClientProcess::close);
    }
}
