package io.holdfast.jepsen.support;

import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.ClientCaller;
import io.holdfast.jepsen.load.ClientLoadRun;
import io.holdfast.jepsen.load.Duplicates;
import io.holdfast.jepsen.load.LoadPlan;
import io.holdfast.jepsen.load.LockCaller;
import io.holdfast.jepsen.load.WireCaller;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.WireConnection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** A test load that uses all lock operations. */
public final class MixedLoad {
    /** Without a pause, the load takes all processor time, and a node needs much longer to start. */
    private static final Duration THINK_TIME = Duration.ofMillis(Boolean.getBoolean("holdfast.nightly") ? 0 : 400);

    private MixedLoad() {}

    /** {@return a plan whose clients compete for four locks under short leases; prints its seed} */
    public static LoadPlan plan(int clients) {
        long seed = Long.getLong("holdfast.seed", System.nanoTime());
        System.out.println("load: -Dholdfast.seed=" + seed);
        List<String> locks =
                IntStream.range(0, 4).mapToObj(i -> Names.fresh("load")).toList();
        return new LoadPlan(
                seed,
                clients,
                locks,
                List.of(RecordedMode.EXCLUSIVE),
                Duration.ofSeconds(1),
                false,
                Duration.ZERO,
                THINK_TIME);
    }

    /** Half of the clients use the library, half use the protocol directly. */
    public static ClientLoadRun start(LoadPlan plan, RealCluster cluster, HoldfastClient library) {
        List<WireConnection> nodes = Scenarios.wires(cluster);
        List<LockCaller> callers = IntStream.range(0, plan.clients())
                .mapToObj(i -> i % 2 == 0
                        ? new ClientCaller(library)
                        : new WireCaller(nodes, i % nodes.size(), Duplicates.NONE))
                .toList();
        return new ClientLoadRun(plan, callers);
    }

    /** All clients use the library, which finds members that are added. */
    public static ClientLoadRun start(LoadPlan plan, HoldfastClient library) {
        return new ClientLoadRun(
                plan,
                IntStream.range(0, plan.clients())
                        .<LockCaller>mapToObj(i -> new ClientCaller(library))
                        .toList());
    }

    /** {@return the history of the clients, after at least the given number of grants} */
    public static RunHistory untilGranted(RealCluster cluster, int clients, int grants) {
        try (HoldfastClient library = Scenarios.library(cluster);
                ClientLoadRun load = start(plan(clients), cluster, library)) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> load.history().count(Action.ACQUIRE, Answer.YES) >= grants);
            return load.stop();
        }
    }
}
