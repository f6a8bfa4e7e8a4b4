package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.jepsen.network.ClockedHosts;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Leaves a cluster of {@code init} alone for two years. Its clocks begin in the past and end at the real time, because
 * libfaketime cannot change the clocks of Prometheus and the Go client.
 */
@Timeout(600)
class UnattendedClusterIT {
    private static final String NET = "127." + (ProcessHandle.current().pid() % 200 + 1) + ".9.";
    private static final List<Integer> HOSTS = List.of(1, 2, 3);
    private static final int PORT = Math.min(Ports.free(), 65_000);
    private static final int KEPT_BACKUPS = 8;
    private static final DateTimeFormatter IN_NAME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX", Locale.ROOT);

    @TempDir
    Path folder;

    private final Map<String, Process> processes = new HashMap<>();
    private final String prometheus = "127.0.0.1:" + Ports.free();

    @AfterEach
    void stopAll() throws IOException {
        for (String name : List.copyOf(processes.keySet())) {
            kill(name);
        }
        try (Stream<Path> files = Files.list(folder)) {
            for (Path log : files.filter(it -> it.toString().endsWith(".log")).toList()) {
                System.out.println(log + ":\n" + Files.readString(log));
            }
        }
    }

    @Test
    void a_cluster_serves_backs_up_and_alerts_for_two_years_and_is_then_restored() throws Exception {
        assumeTrue(ClockedHosts.library().isPresent(), "needs libfaketime");
        assumeTrue(!shell("command -v prometheus || true").isEmpty(), "needs prometheus");
        Driver.build();
        makeClusterTwoYearsAgo();
        startPrometheus();
        eventually(() -> assertThat(query("ALERTS{alertstate=\"firing\"}")).contains("HoldfastBackupOld"));

        for (int daysAgo = 657; daysAgo >= 0; daysAgo -= 73) {
            setClocks(daysAgo);
            awaitBackups(daysAgo);
        }

        for (int host : HOSTS) {
            eventually(() -> assertThat(backupsOf(host)).hasSize(KEPT_BACKUPS));
        }
        eventually(() -> assertThat(query("ALERTS{alertstate=\"firing\"}")).contains("HoldfastBackupNotFetched"));
        shell("./fetch-backup");
        eventually(
                () -> assertThat(query("ALERTS")).doesNotContain("HoldfastBackup", "HoldfastCert", "HoldfastNodeDown"));
        long lastToken = 0;
        for (Kind kind : List.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO)) {
            lastToken = lock(kind);
        }
        assertThat(shell(curl(1, "/v1/locks") + " -H \"Authorization: Bearer $(cat monitoring/holdfast-token)\""))
                .contains("ACCESS_DENIED");
        kill("n3");
        eventually(() -> assertThat(query("ALERTS{alertstate=\"firing\",alertname=\"HoldfastNodeDown\"}"))
                .contains(NET + 3));

        List.of("prometheus", "n1", "n2").forEach(this::kill);
        shell("rm -r host-?/data");
        restore();

        assertThat(lock(Kind.GO)).isGreaterThan(lastToken).isGreaterThan(1L << 60);
        eventually(() ->
                assertThat(backupsOf(1)).as("the old backups and a new one").hasSize(KEPT_BACKUPS + 1));
    }

    private void makeClusterTwoYearsAgo() throws Exception {
        setClocks(730);
        shell(withClock() + "holdfast init --data data --client-port " + PORT + " " + NET + "{1,2,3}");
        for (int host : HOSTS) {
            shell("holdfast setup " + NET + host + ".holdfast --dir host-" + host);
            startNode(host);
        }
        awaitBackups(730);
        shell(". ./ops.env; holdfast auth create shop --allow acquire=orders/ --dir shop --timeout 1m");
    }

    /** Only the times of the generated files are shortened. {@code MonitoringFilesIT} tests the real ones. */
    private void startPrometheus() throws Exception {
        shell("""
                promtool check config monitoring/prometheus.yaml
                sed -i '/^global:/s/15s/2s/g' monitoring/prometheus.yaml
                sed -i 's/for: .*/for: 1s/' monitoring/alerts.yaml
                """);
        start(
                "prometheus",
                "prometheus --config.file monitoring/prometheus.yaml --storage.tsdb.path series --web.listen-address "
                        + prometheus);
    }

    /** Restores the fetched backup on the first host. The other nodes run without data, and join by themselves. */
    private void restore() throws Exception {
        for (int host : HOSTS) {
            startNode(host);
        }
        for (int host : HOSTS) {
            eventually(() -> assertThat(shell(curl(host, "/livez"))).contains("begins no cluster by itself"));
        }
        kill("n1");

        assertThat(shell("holdfast restore - --config host-1/node.yaml --replace --force-new-epoch < backups/*.zip"))
                .contains("all principals are suspended");
        startNode(1);
        for (int host : HOSTS) {
            eventually(() -> assertThat(shell(curl(host, "/livez")))
                    .contains("\"serving\":true", "ACCESS_SUSPENDED")
                    .doesNotContain("MEMBERS_DIFFER"));
        }
        assertThat(shell(". ./ops.env; holdfast auth resume --timeout 1m")).contains("monitoring, operator, shop");
    }

    /** {@return a token that a client has got with the variables of the team, as {@code node --env-file} reads them} */
    private long lock(Kind kind) throws Exception {
        Map<String, String> variables = shell("""
                node --env-file shop/shop.env -e 'for (const it of Object.entries(process.env)) console.log(it.join("="))'
                """)
                .lines()
                .filter(it -> it.matches("HOLDFAST_(ENDPOINTS|TLS|ACCESS).*"))
                .map(it -> it.split("=", 2))
                .collect(Collectors.toMap(it -> it[0], it -> it[1], (one, other) -> one, HashMap::new));
        variables.put("TIMEOUT", "60");
        try (Driver client = new Driver(kind, variables)) {
            return Long.parseLong(client.call("lock orders/" + System.nanoTime() + " wait=60"));
        }
    }

    private void awaitBackups(int daysAgo) {
        Instant since = Instant.now().minus(Duration.ofDays(daysAgo + 1L));
        for (int host : HOSTS) {
            eventually(() -> assertThat(backupsOf(host))
                    .map(it -> OffsetDateTime.parse(it.getFileName().toString().split("-", -1)[0], IN_NAME)
                            .toInstant())
                    .anyMatch(since::isBefore));
        }
    }

    private List<Path> backupsOf(int host) throws IOException {
        Path backups = folder.resolve("host-" + host + "/data.backups");
        try (Stream<Path> files = Files.exists(backups) ? Files.list(backups) : Stream.empty()) {
            return files.filter(it -> it.toString().endsWith(".zip")).sorted().toList();
        }
    }

    private void setClocks(int daysAgo) throws IOException {
        Path draft = Files.writeString(folder.resolve("clock.new"), "-" + daysAgo + "d\n");
        Files.move(draft, folder.resolve("clock"), StandardCopyOption.ATOMIC_MOVE);
    }

    private String withClock() {
        return "env LD_PRELOAD=" + ClockedHosts.library().orElseThrow() + " FAKETIME_TIMESTAMP_FILE=$PWD/clock"
                + " FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 ";
    }

    private String query(String expression) throws Exception {
        return shell(
                "curl -sS --noproxy '*' " + prometheus + "/api/v1/query --data-urlencode 'query=" + expression + "'");
    }

    private static String curl(int host, String path) {
        return "curl -sS --noproxy '*' --cacert tls/ca.pem https://" + NET + host + ":" + (PORT + 30) + path;
    }

    private void startNode(int host) throws IOException {
        start("n" + host, withClock() + "holdfast server --config host-" + host + "/node.yaml");
    }

    private void start(String name, String command) throws IOException {
        processes.put(
                name,
                Driver.process(List.of("bash", "-ec", variables() + "exec " + command), Map.of())
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                folder.resolve(name + ".log").toFile()))
                        .start());
    }

    private void kill(String name) {
        Process process = Objects.requireNonNull(processes.remove(name));
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }

    private String shell(String script) throws Exception {
        return Driver.shell(folder, variables() + script);
    }

    private static String variables() {
        return "export PATH='" + Driver.INTEGRATIONS.getParent() + "':$PATH HOLDFAST_BUILD=never HOLDFAST_JAVA_HOME='"
                + System.getProperty("java.home") + "' HOLDFAST_SERVER_OPTS=-XX:TieredStopAtLevel=1\n";
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(assertion);
    }
}
