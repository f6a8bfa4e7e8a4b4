package io.holdfast.jepsen.load;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.history.Journal;
import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.resource.Resource;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.WireConnection;
import io.lettuce.core.RedisClient;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A process that runs some clients of a load until its standard input ends. That also happens when the process that
 * started it dies.
 */
public final class LoadMain {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** The callers that use gRPC directly send some requests twice. */
    private static final Duplicates DUPLICATES = new Duplicates(10, Duplicates.MAX_DELAY);

    private LoadMain() {}

    /** Creates the caller of one client of a workload, by its number from 0. */
    private interface Callers {
        LockCaller create(Workload workload, int i);
    }

    /**
     * What the process does.
     *
     * @param name the start of the names of its clients
     * @param tasks what they do at the same time
     * @param seed of their choices
     * @param clients how many clients each task has here
     * @param allClients how many clients each task has in all processes
     * @param hasSeparateConnections whether each gRPC client has its own connections
     * @param thinkMillis the mean pause of a client before each lock that it uses
     * @param endpoints of the nodes; empty if the clients use the locks of a real Redis
     * @param protocolPorts the addresses for the clients of each other protocol, by the name of its port
     * @param originNanos when the history started, in terms of {@link System#nanoTime()}, which all processes of a
     *     machine share
     * @param journal the file for the history; the events are written to a file beside it
     */
    public record Order(
            String name,
            List<Task> tasks,
            long seed,
            int clients,
            int allClients,
            boolean hasSeparateConnections,
            long thinkMillis,
            List<String> endpoints,
            Map<String, List<String>> protocolPorts,
            long originNanos,
            String journal) {
        boolean has(Workload workload) {
            return tasks.stream().anyMatch(task -> task.workload() == workload);
        }

        List<String> protocolPort(String name) {
            return Objects.requireNonNull(protocolPorts.get(name), name);
        }

        /** {@return the argument of the process} */
        public String argument() {
            try {
                return MAPPER.writeValueAsString(this);
            } catch (JsonProcessingException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /**
     * What some of the clients do.
     *
     * @param workload their workload
     * @param resource the address of what the locks protect; empty if there is none
     */
    public record Task(Workload workload, String resource) {}

    /**
     * Runs the process.
     *
     * @param arguments one {@link Order} as JSON
     * @throws IOException if the standard input or the argument cannot be read
     */
    public static void main(String[] arguments) throws IOException {
        Order order = MAPPER.readValue(arguments[0], Order.class);
        RedisClient redis = RedisCaller.client();
        if (order.endpoints().isEmpty()) {
            run(
                    order,
                    recorder -> clients(
                            order, (workload, i) -> RedisCaller.ofRedis(redis, order.protocolPort("redis")), recorder));
        } else {
            runOnHoldfast(order, redis);
        }
        redis.shutdown();
    }

    private static void runOnHoldfast(Order order, RedisClient redis) throws IOException {
        List<Runnable> closings = new ArrayList<>();
        List<WireConnection> nodes = connectToNodes(order, closings);
        Path journal = Path.of(order.journal());
        try (HoldfastClient library = newLibrary(order);
                EventLog events = new EventLog(library, journal.resolveSibling("events-" + journal.getFileName()))) {
            events.watch(Workload.LOCKS);
            Callers callers = (workload, i) -> {
                if (i % 2 == 0 && order.hasSeparateConnections()) {
                    HoldfastClient own = newLibrary(order);
                    closings.add(own::close);
                    return new ClientCaller(own);
                }
                if (i % 2 == 0) {
                    return new ClientCaller(library);
                }
                return switch (workload) {
                    case REDIS_MIXED -> RedisCaller.ofHoldfast(redis, order.protocolPort("redis"), i);
                    case ALL_PROTOCOLS -> ofOtherProtocols(order, i, library, redis);
                    default ->
                        new WireCaller(
                                order.hasSeparateConnections() ? connectToNodes(order, closings) : nodes,
                                i % nodes.size(),
                                DUPLICATES);
                };
            };
            run(order, recorder -> {
                List<Consumer<StopSignal>> all = clients(order, callers, recorder);
                Random seeds = new Random(order.seed());
                if (order.has(Workload.HOLDERS)) {
                    LoadPlan plan = Workload.HOLDERS.plan(order.seed(), order.clients(), order.allClients());
                    for (int i = 1; i <= plan.clients(); i++) {
                        all.add(new HolderClient(
                                order.name() + ".holders." + i, plan, library, recorder, new Random(seeds.nextLong())));
                    }
                }
                if (order.has(Workload.LOCK)) {
                    LoadPlan plan = Workload.LOCK.plan(order.seed(), order.clients(), order.allClients());
                    for (int i = 0; i < nodes.size(); i++) {
                        String name = order.name() + ".reader." + (i + 1);
                        all.add(new NodeReader(name, plan, nodes.get(i), recorder, new Random(seeds.nextLong())));
                    }
                }
                callingTasks(order)
                        .forEach(task -> all.add(
                                new RenewingClient(order.name(), task.workload().prefix(), library, recorder)));
                return all;
            });
        } finally {
            closings.forEach(Runnable::run);
        }
    }

    private static HoldfastClient newLibrary(Order order) {
        return HoldfastClient.builder()
                .accessToken(HarnessToken.VALUE)
                .allowUnencryptedToken(true) // nodes can be in network namespaces of this machine
                .endpoints(order.endpoints())
                .build();
    }

    /** {@return a channel to each node, which connects at its first call} */
    private static List<WireConnection> connectToNodes(Order order, List<Runnable> closings) {
        List<WireConnection> nodes =
                order.endpoints().stream().map(WireConnection::new).toList();
        nodes.forEach(node -> closings.add(node::close));
        return nodes;
    }

    /** {@return a caller that chooses one of the other protocols for each acquire} */
    private static LockCaller ofOtherProtocols(Order order, int i, HoldfastClient library, RedisClient redis) {
        List<LockCaller> callers =
                new ArrayList<>(List.of(RedisCaller.ofHoldfast(redis, order.protocolPort("redis"), i)));
        for (EtcdCaller.Recipe recipe : EtcdCaller.Recipe.values()) {
            callers.add(
                    new EtcdCaller(recipe, order.protocolPort("etcd"), i + callers.size(), new ClientCaller(library)));
        }
        for (int first = i; first < i + 2; first++) { // about as often as the recipes of etcd
            callers.add(new ZooKeeperCaller(order.protocolPort("zookeeper"), first, new ClientCaller(library)));
        }
        return new AlternatingCaller(callers, new Random(order.seed() + i));
    }

    private static void run(Order order, Function<Recorder, List<Consumer<StopSignal>>> clients) throws IOException {
        try (Journal journal = new Journal(Path.of(order.journal()));
                ClientLoadRun load = new ClientLoadRun(new Recorder(order.originNanos(), journal::add), clients)) {
            long unused = System.in.transferTo(OutputStream.nullOutputStream());
            var history = load.stop();
            System.getLogger(LoadMain.class.getName())
                    .log(
                            System.Logger.Level.INFO,
                            "ended after {0} operations",
                            history.operations().size());
        }
    }

    private static List<Consumer<StopSignal>> clients(Order order, Callers callers, Recorder recorder) {
        Random seeds = new Random(order.seed());
        List<Consumer<StopSignal>> all = new ArrayList<>();
        for (Task task : callingTasks(order)) {
            LoadPlan plan = task.workload().plan(seeds.nextLong(), order.clients(), order.allClients());
            List<LockCaller> ofTask = IntStream.range(0, plan.clients())
                    .mapToObj(i -> callers.create(task.workload(), i))
                    .toList();
            String prefix = order.name() + "." + task.workload().title() + ".";
            if (task.workload().isFenced()) {
                Random random = new Random(plan.seed());
                for (int i = 0; i < plan.clients(); i++) {
                    Resource resource = Resource.at(task.resource());
                    all.add(new FencedClient(
                            prefix + (i + 1), plan, ofTask.get(i), resource, recorder, new Random(random.nextLong())));
                }
            } else {
                all.addAll(ClientLoadRun.clients(
                        prefix, plan.withThinkTime(Duration.ofMillis(order.thinkMillis())), ofTask, recorder));
            }
        }
        return all;
    }

    /** {@return the tasks whose clients record their calls} */
    private static List<Task> callingTasks(Order order) {
        return order.tasks().stream()
                .filter(task -> task.workload() != Workload.HOLDERS)
                .toList();
    }
}
