package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;

import io.holdfast.jepsen.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The JobManagers of a Flink session cluster. The work is a job, which must resume from its checkpoint. */
final class FlinkJobManagers implements ElectingProgram {
    static final InstalledProgram FLINK = new InstalledProgram("flink");

    /** Flink's start scripts calculate these values. */
    private static final String RESOURCES = """
            taskmanager.cpu.cores: 1
            taskmanager.memory:
              task: {heap.size: 128m, off-heap.size: 0m}
              framework: {heap.size: 128m, off-heap.size: 128m}
              managed.size: 16m
              network: {min: 16m, max: 16m}
              jvm-metaspace.size: 256m
              jvm-overhead: {min: 192m, max: 192m}
            """;

    private final Path folder;
    private final JavaCommand java;
    private final List<LoggedProgram> work = new ArrayList<>();

    FlinkJobManagers(Path folder, StoreNodes store) throws IOException {
        this.folder = folder;
        this.java = FLINK.java("pyflink/lib")
                .with("--add-opens=java.base/java.util=ALL-UNNAMED")
                .with("--add-opens=java.base/java.lang=ALL-UNNAMED")
                .with("-Djava.io.tmpdir=" + folder)
                .with("-Dlog4j2.level=INFO");
        Files.writeString(
                folder.resolve("config.yaml"),
                RESOURCES + """
                high-availability:
                  type: zookeeper
                  storageDir: %1$srecovery
                  zookeeper: {quorum: "%2$s", client.session-timeout: %3$d s}
                jobmanager: {rpc.address: 127.0.0.1, bind-host: 127.0.0.1}
                taskmanager: {host: 127.0.0.1, bind-host: 127.0.0.1}
                rest: {address: 127.0.0.1, bind-address: 127.0.0.1, bind-port: "0"}
                parallelism.default: 1
                execution:
                  target: remote
                  checkpointing: {interval: 2 s, dir: "%1$scheckpoints"}
                """.formatted(folder.toUri(), store.connectString(), LEASE.toSeconds()));
    }

    @Override
    public Contender start(String name) throws IOException {
        return new Instance(launch(name, "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint"));
    }

    private LoggedProgram launch(String name, String mainClass) throws IOException {
        return new LoggedProgram(java.running(mainClass, "--configDir", folder.toString()), folder.resolve(name));
    }

    @Override
    public void giveWork(Contender leader) throws IOException {
        work.add(launch("tasks", "org.apache.flink.runtime.taskexecutor.TaskManagerRunner"));
        work.add(new LoggedProgram(
                java.running(InstalledProgram.source("EndlessJob.java"), folder.toString()), folder.resolve("client")));
        await("the first checkpoint")
                .until(() -> !leader.process().linesWith("Completed checkpoint").isEmpty());
    }

    @Override
    public boolean continuesWork(Contender leader) throws IOException {
        return ((Instance) leader)
                .logOfLeadership().stream()
                        .dropWhile(line -> !line.matches(".*Restoring job .* from Checkpoint.*"))
                        .anyMatch(line -> line.contains("Completed checkpoint"));
    }

    @Override
    public boolean resignsWhenDisconnected() {
        return true;
    }

    @Override
    public void stopWork() throws IOException {
        for (LoggedProgram process : work) {
            process.close();
        }
    }

    /** A standby forwards REST requests to the leader, so only the log shows the role. */
    private record Instance(LoggedProgram process) implements Contender {
        /** {@return the lines since the instance became the leader; none if it does not lead} */
        List<String> logOfLeadership() throws IOException {
            List<String> sinceLoss = process.output().reversed().stream()
                    .takeWhile(line -> !line.contains("DefaultDispatcherRunner was revoked"))
                    .toList();
            return sinceLoss.reversed().stream()
                    .dropWhile(line -> !line.contains("DefaultDispatcherRunner was granted"))
                    .toList();
        }

        @Override
        public boolean isLeader() throws IOException {
            return process.isAlive() && !logOfLeadership().isEmpty();
        }

        @Override
        public boolean isStandby() throws IOException {
            return !process.linesWith("Starting resource manager service").isEmpty() && !isLeader();
        }
    }
}
