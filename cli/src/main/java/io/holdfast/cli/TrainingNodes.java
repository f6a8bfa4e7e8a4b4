package io.holdfast.cli;

import io.holdfast.cli.output.Printer;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.ForegroundNode;
import io.holdfast.statemachine.port.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** Runs temporary nodes in this JVM, for the training of an AOT cache. */
final class TrainingNodes {
    static final String HOST = "127.0.0.1";

    private TrainingNodes() {}

    static HostPort freeAddress() {
        return new HostPort(HOST, Ports.free());
    }

    static MemberConfig member(String id) {
        return new MemberConfig(id, freeAddress(), freeAddress());
    }

    /** What uses the nodes. */
    interface Work {
        void run() throws Exception;
    }

    /**
     * Starts nodes, runs a load, and stops them.
     *
     * @param configurations the file of each node
     * @return the highest exit code of the nodes
     */
    static int run(List<Path> configurations, Work load) throws Exception {
        List<Consumer<String>> signalHandlers = new CopyOnWriteArrayList<>();
        List<Future<Integer>> codes = new ArrayList<>();
        try (ExecutorService nodes = Executors.newCachedThreadPool()) {
            try {
                for (Path config : configurations) {
                    codes.add(
                            nodes.submit(() -> ForegroundNode.run(config, false, Printer.err(), signalHandlers::add)));
                }
                load.run();
            } finally {
                signalHandlers.forEach(handler -> handler.accept("TERM"));
            }
        }
        return codes.stream().mapToInt(Future::resultNow).max().orElseThrow();
    }
}
