package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.languages.SwitchedRelay.Link;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.PermissionInfo;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The table of docs/developers/failover.md, for the four clients and {@code run}, with TLS, the default TTL and the
 * token of a limited principal.
 *
 * <p>Each fault meets two groups of holders at once. One has an open network, and was given the leader and one follower
 * under other addresses than they announce. The other is behind a firewall, and reaches only a load balancer.
 *
 * <p>A pause of a busy machine can end any lease, so a row is tried up to three times. With
 * {@code -Dfailover.trials=20}, each of that many trials must pass.
 */
@Tag("extended") // CI has the tests of Race in each language, and the failed nodes of ClientScenariosIT
class FailoverTableIT {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final int TRIALS = Integer.getInteger("failover.trials", 0);

    private static final List<Holder> HOLDERS = new ArrayList<>();
    private static RelayedCluster cluster;
    private static HoldfastClient operator;
    private static int lastNumber;

    /** The second argument of a fault is the leader. */
    @SuppressWarnings("ImmutableEnumChecker") // the faults have no state
    enum Row {
        TWO_OF_FIVE_HOSTS_ARE_SILENT(Link.SILENT, (nodes, leader) -> {
            nodes.fail(leader, Link.SILENT);
            nodes.fail(after(leader), Link.SILENT);
        }),
        THE_LEADER_IS_KILLED(Link.SILENT, (nodes, leader) -> nodes.fail(leader, Link.REJECTED)),
        THE_LEADER_IS_SILENT(Link.SILENT, (nodes, leader) -> nodes.fail(leader, Link.SILENT)),
        THE_NODE_BEHIND_THE_BALANCER_IS_SILENT(Link.SILENT, (nodes, _) -> nodes.fail(nodes.backend(), Link.SILENT)),
        THE_NODE_BEHIND_THE_BALANCER_HAS_NO_LEADER(
                Link.REJECTED, (nodes, _) -> nodes.cutOffFromMembers(nodes.backend(), Link.SILENT));

        final Link firewall;
        final ObjIntConsumer<RelayedCluster> fault;

        Row(Link firewall, ObjIntConsumer<RelayedCluster> fault) {
            this.firewall = firewall;
            this.fault = fault;
        }
    }

    private static int after(int node) {
        return node % RelayedCluster.NODES.size() + 1;
    }

    /** A process that holds one lock. */
    private interface Holder {
        /** Asks for a new lock. */
        void begin(String name) throws IOException;

        void awaitGrant() throws IOException;

        boolean holds();

        void stop();
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Driver.build();
        cluster = new RelayedCluster(folder);
        cluster.start();
        operator = cluster.operator();
        int leader = awaitHealthy();
        operator.admin().access().setPermissions("shop", List.of(PermissionInfo.parse("acquire=shop/")));
        String token = operator.admin().access().addToken("shop");
        for (boolean isOutside : List.of(false, true)) {
            Map<String, String> variables =
                    new HashMap<>(isOutside ? cluster.atBalancer() : cluster.atNodes(List.of(leader, after(leader))));
            variables.put("HOLDFAST_ACCESS_TOKEN", token);
            variables.put("HOLDFAST_CLUSTER_IDENTITY", operator.admin().identity());
            variables.put("TIMEOUT", "120");
            Stream.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO)
                    .forEach(kind -> HOLDERS.add(new OfClient(new Driver(kind, variables), isOutside)));
            HOLDERS.add(new OfRun(variables, isOutside));
        }
    }

    @AfterAll
    static void stop() throws IOException {
        HOLDERS.forEach(Holder::stop);
        operator.close();
        cluster.close();
    }

    /** {@return the leader, when all nodes serve} */
    private static int awaitHealthy() {
        ClusterStatus status = await().atMost(Duration.ofMinutes(3))
                .until(
                        operator.admin()::nodes,
                        it -> it.leader().isPresent()
                                && it.nodes().stream()
                                        .allMatch(node -> node.health().isServing()));
        return Integer.parseInt(status.leader().orElseThrow().replaceAll("\\D", ""));
    }

    @ParameterizedTest
    @EnumSource
    void each_holder_keeps_its_lock(Row row) throws Exception {
        List<String> losses = new ArrayList<>();
        for (int i = 0; i < TRIALS; i++) {
            losses.addAll(trial(row));
        }
        for (int i = 0; TRIALS == 0 && i < 3 && (i == 0 || !losses.isEmpty()); i++) {
            losses = trial(row);
        }
        assertThat(losses).as("the holders that have lost their lock").isEmpty();
    }

    private static List<String> trial(Row row) throws Exception {
        List<Holder> idle = HOLDERS.stream().filter(it -> !it.holds()).toList();
        for (Holder holder : idle) {
            holder.begin("shop/" + ++lastNumber);
        }
        for (Holder holder : idle) {
            holder.awaitGrant();
        }
        cluster.setFirewall(row.firewall);
        row.fault.accept(cluster, awaitHealthy());
        try {
            Thread.sleep(TTL); // a lease from before the fault has ended by then
            List<String> losses = HOLDERS.stream()
                    .filter(it -> !it.holds())
                    .map(Object::toString)
                    .toList();
            System.out.println(row + ": lost by " + losses);
            return losses;
        } finally {
            cluster.heal();
        }
    }

    private static final class OfClient implements Holder {
        private final Driver driver;
        private final boolean isOutside;
        private String name = "";

        OfClient(Driver driver, boolean isOutside) {
            this.driver = driver;
            this.isOutside = isOutside;
            if (isOutside) {
                cluster.putBehindFirewall(driver.pid());
            }
        }

        @Override
        public void begin(String next) {
            name = next;
            driver.send("lock " + name);
        }

        @Override
        public void awaitGrant() {
            assertThat(driver.answer()).as("the token of %s", this).containsOnlyDigits();
        }

        @Override
        public boolean holds() {
            return !name.isEmpty() && driver.call("held " + name).equals("true");
        }

        @Override
        public void stop() {
            driver.close();
        }

        @Override
        public String toString() {
            return driver + (isOutside ? " at the balancer" : "");
        }
    }

    private static final class OfRun implements Holder {
        private final Map<String, String> variables;
        private final boolean isOutside;
        private final List<Process> started = new ArrayList<>();

        OfRun(Map<String, String> variables, boolean isOutside) {
            this.variables = variables;
            this.isOutside = isOutside;
        }

        @Override
        public void begin(String name) throws IOException {
            List<String> command = Driver.javaWithTestClasses()
                    .running(RealCluster.MAIN, "run", name, "--timeout", "2m", "--", "sh", "-c", "echo held; exec cat");
            started.add(
                    Driver.process(command, variables).redirectErrorStream(true).start());
            if (isOutside) {
                cluster.putBehindFirewall(started.getLast().pid());
            }
        }

        @Override
        public void awaitGrant() {
            assertThat(started.getLast()
                            .inputReader(UTF_8)
                            .lines()
                            .peek(System.err::println)
                            .anyMatch("held"::equals))
                    .as("%s has started its job", this)
                    .isTrue();
        }

        @Override
        public boolean holds() {
            return !started.isEmpty()
                    && started.getLast()
                            .descendants()
                            .anyMatch(it -> it.info().command().orElse("").endsWith("/cat"));
        }

        @Override
        public void stop() {
            started.forEach(Process::destroy);
        }

        @Override
        public String toString() {
            return "run" + (isOutside ? " at the balancer" : "");
        }
    }
}
