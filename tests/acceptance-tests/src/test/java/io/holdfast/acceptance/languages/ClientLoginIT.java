package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.cli.CommandInThisJvm;
import io.holdfast.client.ClientTls;
import io.holdfast.client.EventStream;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Logins.Login;
import io.holdfast.client.WatchRequest;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.support.server.TestIssuer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients log in with the tokens of an OpenID provider, at a follower with TLS. */
@Timeout(300)
class ClientLoginIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

    /** Longer than a node needs to notice that the token of a stream has ended. */
    private static final int TTL_SECONDS = 12;

    @TempDir
    private static Path folder;

    private static ProtectedCluster cluster;
    private static Path adminToken;

    private final TestIssuer issuer = new TestIssuer();
    private final NodeProcess follower = cluster.nodes().followers().getFirst();
    private final List<Driver> drivers = new ArrayList<>();

    ClientLoginIT() throws IOException {}

    @BeforeAll
    static void start() throws Exception {
        Driver.build();
        cluster = ProtectedCluster.start(folder.resolve("nodes"), 3, RealCluster.WITH_TLS);
        adminToken = Files.writeString(folder.resolve("admin"), cluster.createPrincipal("ops", "admin"));
    }

    @AfterEach
    void stopOthers() {
        drivers.forEach(Driver::close);
        issuer.close();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void all_clients_keep_their_locks_through_a_new_key_the_end_of_a_token_and_an_outage() throws Exception {
        Path file = folder.resolve("projected");
        holdfast(0, adminToken, "auth login add shop --allow acquire=shop/ --allow watch=shop/" + claims("web"));
        cluster.nodes().heal();
        replace(file, issuer.token("first", "web", LATER));
        Stream.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO)
                .forEach(kind -> drivers.add(new Driver(kind, settings(file))));
        drivers.forEach(
                it -> assertThat(it.call("lock shop/held* ttl=" + TTL_SECONDS)).containsOnlyDigits());
        String next = issuer.token("other", "web", LATER);

        // Streams that begin now outlive their token. It is not shorter than the last one, so it counts as complete.
        Instant end = Instant.now().plusSeconds(15);
        replace(file, issuer.token("first", "web", end));
        try (HoldfastClient watcher = client(file);
                EventStream events = watcher.watches().events(WatchRequest.ofName("shop/last"))) {
            events.begin();
            HeldLock own = watcher.locks().hold(LockRequest.of("shop/own").withTtl(Duration.ofSeconds(TTL_SECONDS)));
            Thread.sleep(Duration.ofSeconds(TTL_SECONDS / 2)); // each holder renews with this token
            issuer.publish("first", "other");
            replace(file, next);
            for (NodeProcess node : cluster.nodes().nodes()) {
                awaitKey(node, file);
            }

            issuer.become(TestIssuer.State.HANGS);
            Path unknown = Files.writeString(folder.resolve("unknown"), issuer.token("third", "web", LATER));
            int requests = issuer.requests();
            await().atMost(PATIENCE)
                    .pollInSameThread()
                    .until(() ->
                            holdfast(3, unknown, "auth whoami --timeout 2s").contains("does not know yet")
                                    && issuer.requests() > requests);
            Thread.sleep(Duration.between(Instant.now(), end.plusSeconds(TTL_SECONDS))); // a whole lease has to pass

            drivers.forEach(
                    it -> assertThat(it.call("held shop/held*")).as("%s", it).isEqualToIgnoringCase("true"));
            assertThat(own.isHeld()).isTrue();
            var unused = watcher.acquire(LockRequest.of("shop/last"));
            assertThat(events.next().name()).isEqualTo("shop/last");
            assertThat(holdfast(0, file, "auth whoami")).contains("shop");
            assertThat(holdfast(5, file, "acquire other/lock --ttl 1s")).contains("permission");
        }
    }

    @Test
    void only_a_valid_token_of_a_present_login_is_accepted_also_after_a_restart() throws Exception {
        Path file = folder.resolve("token");
        assertThat(holdfast(2, adminToken, "auth login add cron" + claims("cron")))
                .contains("--allow creates it");
        assertThat(holdfast(
                        2,
                        adminToken,
                        "auth login add cron --allow read" + claims("cron").replace("127.0.0.1", "id.invalid")))
                .contains("begins with https://");
        assertThat(holdfast(0, adminToken, "auth list")).doesNotContain("cron");
        holdfast(0, adminToken, "auth login add cron --allow read" + claims("cron"));
        holdfast(0, adminToken, "auth login add cron --allow read" + claims("cron"));
        assertThat(holdfast(0, adminToken, "auth login list"))
                .containsPattern("cron +" + issuer.url() + " +holdfast +cron");
        assertThatThrownBy(
                        () -> cluster.access().logins().add(new Login("ops", issuer.url(), "holdfast", "cron", "", "")))
                .hasMessageContaining("stand for the principal 'cron'");
        follower.kill();
        cluster.nodes().heal();

        try (TestIssuer foreign = new TestIssuer()) {
            Map<String, String> refused = Map.of(
                    issuer.token("first", "cron", Instant.now().minusSeconds(1)), "expired on",
                    issuer.token("first", "nobody", LATER), "stands for no principal",
                    issuer.unsigned("cron", LATER), "not a signed",
                    foreign.token("first", "cron", LATER), "stands for no principal",
                    foreign.sign("first", "{\"alg\":\"RS256\",\"kid\":\"first\"}", issuer.claims("cron", LATER)),
                            "wrong signature");
            for (Map.Entry<String, String> token : refused.entrySet()) {
                assertThat(holdfast(5, Files.writeString(file, token.getKey()), "list"))
                        .contains(token.getValue());
            }
            assertThat(foreign.requests()).isZero();
        }
        try (HoldfastClient cron = client(Files.writeString(file, issuer.token("first", "cron", LATER)))) {
            assertThat(cron.admin().access().caller().name()).isEqualTo("cron");
            holdfast(0, adminToken, "auth login remove cron" + claims("cron"));
            holdfast(1, adminToken, "auth login remove cron" + claims("cron"));
            assertThatThrownBy(() -> cron.get("a", false)).isInstanceOf(HoldfastException.Denied.class);
        }
    }

    private String claims(String subject) {
        return " --issuer " + issuer.url() + " --audience " + TestIssuer.AUDIENCE + " --subject " + subject;
    }

    /** Replaces a file as Kubernetes does: at once, and without a line break. */
    private static void replace(Path file, String token) throws IOException {
        Files.move(Files.writeString(folder.resolve("next"), token), file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static Path authority() {
        return cluster.nodes().authority().orElseThrow();
    }

    private Map<String, String> settings(Path file) {
        return Map.of(
                "HOLDFAST_ENDPOINTS", follower.address().endpoint(),
                "HOLDFAST_HTTP_ENDPOINTS", follower.httpAddress(),
                "HOLDFAST_TLS_CA", authority().toString(),
                "HOLDFAST_ACCESS_TOKEN_FILE", file.toString(),
                "TIMEOUT", "60");
    }

    private HoldfastClient client(Path file) {
        return HoldfastClient.builder()
                .endpoints(List.of(follower.address().endpoint()))
                .tls(ClientTls.trusting(authority()))
                .accessTokenFile(file)
                .timeout(PATIENCE)
                .build();
    }

    /** Waits until a node accepts a token. */
    private static void awaitKey(NodeProcess node, Path file) throws Exception {
        Driver.shell(
                folder,
                "curl --noproxy '*' -fsS --retry 60 --retry-delay 1 --cacert " + authority()
                        + " -H \"Authorization: Bearer $(cat " + file + ")\" https://" + node.httpAddress()
                        + "/v1/caller");
    }

    /** {@return all output of a command, which must have this exit code} */
    private String holdfast(int code, Path token, String words) {
        String line = words + (words.contains("--timeout") ? "" : " --timeout 1m") + " --endpoints "
                + follower.address().endpoint() + " --tls-ca " + authority() + " --access-token-file " + token;
        CommandInThisJvm run = CommandInThisJvm.of(List.of(line.split(" ", -1)));
        assertThat(run.code()).as("%s: %s", words, run.output()).isEqualTo(code);
        return run.output();
    }
}
