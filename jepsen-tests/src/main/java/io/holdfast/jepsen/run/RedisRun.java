package io.holdfast.jepsen.run;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.EvidenceFolder;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.resource.NumberService;
import io.holdfast.support.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Runs the same clients with locks of a single Redis. It has no fencing tokens, so late writes cannot be refused. */
public final class RedisRun {
    private RedisRun() {}

    /** {@return the evidence, which is also in the folder} */
    public static Evidence run(RunSpec spec, Path folder, JavaCommand java) throws IOException, InterruptedException {
        Path home = Files.createDirectories(folder).toAbsolutePath();
        EvidenceFolder evidence = new EvidenceFolder(home);
        List<NetworkHost> hosts = IntStream.rangeClosed(1, spec.clientHosts())
                .mapToObj(i -> NetworkHost.plain("c" + i))
                .toList();
        try (RedisServer redis = new RedisServer(home);
                NumberService numbers = new NumberService(false);
                ClientLoad clients = new ClientLoad(
                        spec,
                        home,
                        java,
                        hosts,
                        List.of(),
                        Map.of("redis", List.of(redis.address())),
                        workload -> numbers.address(),
                        System.nanoTime())) {
            clients.awaitCalls();
            TimeUnit.SECONDS.sleep(spec.seconds());
            evidence.write(Evidence.of(clients.stop()));
            return evidence.read();
        }
    }
}
