package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.acceptance.ports.PortAdapter.Login;
import io.holdfast.acceptance.ports.PortProgram.Holding;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.TokenCheck;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.HarnessToken;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an operator learns about programs of other protocols, and how the operator deposes their leaders. */
@Timeout(300)
@Tag("extended") // CI has the revocations of PortContractIT, and ClusterProblemsTest
class ProgramDiagnosisIT {
    private static final Duration TTL = Duration.ofSeconds(40);

    private static ProtectedCluster cluster;
    private static NodeProcess follower;
    private static String token;

    @BeforeAll
    static void start(@TempDir Path folder) throws InterruptedException {
        cluster = ProtectedCluster.start(folder.resolve("cluster"), 3, "raft:\n  election-timeout-min: 2s\n");
        follower = cluster.nodes().followers().getFirst();
        token = cluster.createPrincipal("app", "acquire=app/", "acquire=/app/", "revoke=app/");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void unsupported_requests_are_logged_once_and_listed_by_doctor() throws Exception {
        for (int i = 0; i < 2; i++) {
            assertThat(
                            send(
                                    "redis",
                                    "AUTH " + token
                                            + "\r\nXADD app/s * a b\r\nEVAL 'return cmsgpack.pack(1)' 0\r\nswordfish\r\nQUIT\r\n"))
                    .contains("unknown command");
            assertThat(send("etcd", "GET /v2/keys/swordfish HTTP/1.1\r\nConnection: close\r\n\r\n"))
                    .contains("not supported");
            assertThat(send("zookeeper", "wchs")).contains("not supported");
        }

        assertThat(holdfast("doctor"))
                .contains(
                        "redis port: XADD (2 times",
                        "redis port: cmsgpack in scripts",
                        "etcd port: the v2 API",
                        "zookeeper port: wchs",
                        "from 127.0.0.1:",
                        "at " + follower.id());
        assertThat(Files.readString(follower.log()))
                .containsPattern("Unsupported request at the redis port from 127.0.0.1:\\d+: XADD")
                .containsOnlyOnce("XADD")
                .doesNotContainIgnoringCase("swordfish");
    }

    @Test
    void doctor_names_the_permission_that_a_library_lacks() throws Exception {
        String shop = cluster.createPrincipal("shop", "acquire=orders:");
        Login login = new Login(cluster.address(follower, "redis"), false, "shop", shop, TTL, Optional.empty());
        String likeSpring = "AUTH " + shop + "\r\nSUBSCRIBE orders-channel\r\nQUIT\r\n";
        try (RedissonVersion redisson = RedissonVersion.current(login)) {
            assertThatThrownBy(redisson.lock("getLock", "orders:1")::close).hasMessageContaining("NOPERM");
            assertThat(send("redis", likeSpring)).contains("NOPERM");

            assertThat(holdfast("doctor"))
                    .contains(
                            "Redisson without the permission acquire=redisson_unlock_latch:{orders: for the principal shop",
                            "Spring Integration without the permission acquire=orders-channel for the principal shop");

            cluster.allow(
                    "shop", "acquire=orders:", "acquire=redisson_unlock_latch:{orders:", "acquire=orders-channel");
            cluster.nodes().heal();
            redisson.lock("getLock", "orders:2").close();
            assertThat(send("redis", likeSpring)).doesNotContain("NOPERM");
        }
    }

    @Test
    void a_zookeeper_client_with_sasl_reports_auth_failed() throws Exception {
        CompletableFuture<WatchedEvent> failed = new CompletableFuture<>();
        Configuration.setConfiguration(new DigestLogin());
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, DigestLogin.SECTION);
        config.setProperty("zookeeper.fips-mode", "false"); // otherwise the client does not try DIGEST-MD5
        Watcher states = event -> {
            if (event.getState() == KeeperState.AuthFailed) {
                failed.complete(event);
            }
        };
        try (ZooKeeper client = new ZooKeeper(cluster.address(follower, "zookeeper"), 30_000, states, config)) {
            assertThat(failed).succeedsWithin(PortScenarios.MAX_WAIT);
            assertThat(client.getState()).isEqualTo(ZooKeeper.States.AUTH_FAILED);
        } finally {
            Configuration.setConfiguration(null);
        }

        assertThat(cluster.operator().inspect().unsupportedRequests())
                .anyMatch(it -> it.kind().equals("SASL"));
    }

    private static final class DigestLogin extends Configuration {
        static final String SECTION = "SaslTest";

        @Override
        public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
            AppConfigurationEntry entry = new AppConfigurationEntry(
                    "org.apache.zookeeper.server.auth.DigestLoginModule",
                    AppConfigurationEntry.LoginModuleControlFlag.REQUIRED,
                    Map.of("username", "app", "password", "any"));
            return name.equals(SECTION) ? new AppConfigurationEntry[] {entry} : null;
        }
    }

    @Test
    void doctor_names_a_lock_that_two_protocols_spell_differently() throws Exception {
        try (PortProgram etcd = connect("etcd");
                PortProgram zookeeper = connect("zookeeper")) {
            for (String name : List.of("app/job/", "/app/mail", "/app/only-etcd", "app/only-etcd")) {
                assertThat(etcd.tryLock(name)).isPresent();
            }
            assertThat(zookeeper.tryLock("app/job")).isPresent();
            assertThat(send("redis", "AUTH " + token + "\r\nSELECT 1\r\nSETNX app/mail a\r\nQUIT\r\n"))
                    .contains(":1");

            assertThat(holdfast("doctor"))
                    .contains("may not exclude each other at app/job/: another protocol uses app/job")
                    .contains("app/mail@redis-db1: another protocol uses /app/mail")
                    .doesNotContain("only-etcd");
        }
    }

    @Test
    void revoke_shows_what_ends_with_a_session_and_ends_it_after_the_grace_period() throws Exception {
        try (PortProgram program = connect("zookeeper");
                HoldfastClient limited = cluster.client(token)) {
            Holding leader = program.lockAndOnlyRenew("app/leader");
            Holding other = program.lockAndOnlyRenew("app/other");
            String revoke = "revoke app/leader --reason stuck --end-session --if-token " + leader.token();

            assertThatThrownBy(() -> limited.holds().revokeWithSession("app/leader", leader.token(), TTL, "stuck", ""))
                    .isInstanceOf(HoldfastException.Denied.class);
            assertThatThrownBy(() -> limited.holds().revoke("app/leader", leader.token(), TTL, "stuck", ""))
                    .hasMessageContaining("would not notice the revocation");
            assertThat(holdfast(revoke))
                    .contains("would end too", "/app/leader/", "/app/other/", "nothing was changed");
            assertThat(holdfast(revoke.replace("--end-session", "--yes"), 2))
                    .contains("nothing was changed", "/app/other/", "Add --end-session");
            assertThat(leader.isLost()).isFalse();

            assertThat(holdfast(revoke + " --yes --output json")).containsPattern("\"keyCount\": ?2");

            assertThat(cluster.operator().check("app/other", other.token())).isInstanceOf(TokenCheck.Current.class);

            holdfast(revoke + " --yes --grace 0s");
            PortScenarios.await("the leader stops").until(leader::isLost);
            assertThat(cluster.operator().get("app/leader", false)).isEmpty();
            PortScenarios.await("the end of the session")
                    .until(() -> cluster.operator().get("app/other", false).isEmpty());
        }
    }

    private static Login login(String bindKey) {
        return new Login(cluster.address(follower, bindKey), false, "app", token, TTL, Optional.empty());
    }

    private static PortProgram connect(String bindKey) throws Exception {
        return PortAdapter.ALL.stream()
                .filter(it -> it.bindKey().equals(bindKey))
                .findFirst()
                .orElseThrow()
                .connect(login(bindKey));
    }

    private static String send(String bindKey, String request) throws IOException {
        try (Socket socket = new Socket(login(bindKey).host(), login(bindKey).port())) {
            socket.setSoTimeout((int) PortScenarios.MAX_WAIT.toMillis());
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    /** {@return the output of a command of the administrator, in one line} Only a slow disk may cause a problem. */
    private static String holdfast(String arguments) throws IOException, InterruptedException {
        return holdfast(arguments, 0);
    }

    private static String holdfast(String arguments, int code) throws IOException, InterruptedException {
        Path folder = cluster.nodes().folder();
        List<String> line =
                new ArrayList<>(ClassArchive.quickJava().running(RealCluster.MAIN, arguments.split(" ", -1)));
        line.addAll(List.of("--endpoints", cluster.nodes().endpoints(), "--timeout", "60s"));
        ProcessBuilder command = new ProcessBuilder(line).redirectErrorStream(true);
        command.environment().putAll(Map.of("HOME", folder.toString(), "HOLDFAST_ACCESS_TOKEN", HarnessToken.VALUE));
        Process process = command.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).replaceAll("\\s+", " ");
        assertThat(process.waitFor()).as(output).isEqualTo(output.contains("problem disks") ? 1 : code);
        return output;
    }
}
