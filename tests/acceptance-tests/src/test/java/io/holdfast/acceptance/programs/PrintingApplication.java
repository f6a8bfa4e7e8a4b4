package io.holdfast.acceptance.programs;

import io.holdfast.jepsen.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** An application in {@code src/test/programs} that prints a line every 50 ms while it does the work of the leader. */
record PrintingApplication(Path folder, List<String> command, boolean resignsWhenDisconnected)
        implements ElectingProgram {
    private static final Duration SEVERAL_LINES = Duration.ofMillis(200);

    static PrintingApplication camel(JavaCommand camel, Path folder, StoreNodes store) {
        List<String> command = camel.running(
                InstalledProgram.source("SingletonRoute.java"), store.connectString(), Long.toString(LEASE.toMillis()));
        return new PrintingApplication(folder, command, true);
    }

    static PrintingApplication camelWithSessionPolicy(JavaCommand camel, Path folder, StoreNodes store) {
        List<String> command = new ArrayList<>(camel(camel, folder, store).command());
        command.add("--session-policy");
        return new PrintingApplication(folder, command, false);
    }

    static PrintingApplication springBoot(InstalledProgram spring, Path folder, StoreNodes store) {
        List<String> command = spring.java(".")
                .running(
                        InstalledProgram.source("SpringLeader.java"),
                        "--spring.data.redis.sentinel.master=mymaster",
                        "--spring.data.redis.sentinel.nodes=" + store.connectString(),
                        "--lease=" + LEASE);
        return new PrintingApplication(folder, command, false);
    }

    @Override
    public Contender start(String name) throws IOException {
        return new Instance(new LoggedProgram(command, folder.resolve(name)));
    }

    private record Instance(LoggedProgram process) implements Contender {
        @Override
        public boolean isLeader() throws IOException, InterruptedException {
            int before = process.linesWith("[working]").size();
            Thread.sleep(SEVERAL_LINES);
            return process.linesWith("[working]").size() > before;
        }

        @Override
        public boolean isStandby() throws IOException, InterruptedException {
            return !process.linesWith("[started]").isEmpty() && !isLeader();
        }
    }
}
