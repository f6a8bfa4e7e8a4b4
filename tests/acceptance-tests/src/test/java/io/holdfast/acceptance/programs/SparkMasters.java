package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Standalone masters of Spark. The work is one worker, which each new leader must find in the store. */
final class SparkMasters implements ElectingProgram {
    static final InstalledProgram SPARK = new InstalledProgram("spark");

    private final Path folder;
    private final JavaCommand java;
    private @Nullable LoggedProgram worker;

    SparkMasters(Path folder, StoreNodes store) {
        this.folder = folder;
        this.java = SPARK.java("pyspark/jars")
                .with("-Djava.io.tmpdir=" + folder)
                .with("-Dspark.master.rest.enabled=false")
                .with("-Dspark.deploy.recoveryMode=ZOOKEEPER")
                .with("-Dspark.deploy.zookeeper.url=" + store.connectString());
    }

    @Override
    public Contender start(String name) throws IOException {
        int webPort = Ports.free();
        return new Master(launch(name, "org.apache.spark.deploy.master.Master", webPort), webPort);
    }

    private LoggedProgram launch(String name, String mainClass, int webPort, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("env", "SPARK_LOCAL_IP=127.0.0.1", "SPARK_HOME=" + folder));
        command.addAll(java.running(
                mainClass,
                "--host",
                "127.0.0.1",
                "--port",
                Integer.toString(Ports.free()),
                "--webui-port",
                Integer.toString(webPort)));
        command.addAll(List.of(arguments));
        return new LoggedProgram(command, folder.resolve(name));
    }

    @Override
    public void giveWork(Contender leader) throws IOException {
        String master = ((Master) leader).state("url");
        worker = launch("worker", "org.apache.spark.deploy.worker.Worker", Ports.free(), master);
        await("the worker registers").until(() -> continuesWork(leader));
    }

    @Override
    public boolean continuesWork(Contender leader) {
        Master master = (Master) leader;
        return master.state("status").equals("ALIVE")
                && master.state("aliveworkers").equals("1");
    }

    @Override
    public boolean resignsWhenDisconnected() {
        return true;
    }

    @Override
    public boolean needsRestart(Contender instance) throws IOException {
        return !instance.process().linesWith("Leadership has been revoked").isEmpty();
    }

    @Override
    public void stopWork() throws IOException {
        if (worker != null) {
            worker.close();
        }
    }

    private record Master(LoggedProgram process, int webPort) implements Contender {
        String state(String field) {
            return HttpAnswer.get(webPort, "/json/").json().path(field).asText();
        }

        @Override
        public boolean isLeader() {
            return state("status").matches("ALIVE|RECOVERING|COMPLETING_RECOVERY");
        }

        @Override
        public boolean isStandby() {
            return state("status").equals("STANDBY");
        }
    }
}
