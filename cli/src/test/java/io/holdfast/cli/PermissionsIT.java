package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.ReleaseResult;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Principals and permissions in a cluster of three nodes. */
@Timeout(180)
class PermissionsIT {
    @TempDir
    Path folder;

    private final List<Node> nodes = new ArrayList<>();
    private final List<String> endpoints = new ArrayList<>();
    private final List<Integer> redisPorts = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        List<MemberConfig> members = Stream.of("n1", "n2", "n3")
                .map(id -> new MemberConfig(id, FreePort.next(), FreePort.next()))
                .toList();
        for (MemberConfig member : members) {
            HostPort redis = FreePort.next();
            Path file = Files.writeString(
                    folder.resolve(member.id() + ".yaml"),
                    ConfigText.of("test", member.id(), folder.resolve(member.id()), members) + "bind: {redis: '" + redis
                            + "'}\naudit: {file: " + member.id() + "-audit.log}\n");
            nodes.add(Node.start(ConfigFile.load(file), reason -> {}));
            endpoints.add(member.client().toString());
            redisPorts.add(redis.port());
        }
        // Changes of permissions need the newest feature level, which the leader sets after the start.
        await().atMost(Duration.ofSeconds(60))
                .until(() -> run("auth", "create", "ops", "--allow", "admin").code() == 0);
    }

    @AfterEach
    void stop() {
        nodes.forEach(Node::close);
    }

    private CommandLineRun run(String... words) throws Exception {
        return at(endpoints.get(0), words);
    }

    private static CommandLineRun at(String endpoint, String... words) throws Exception {
        return CommandLineRun.of(Stream.concat(Stream.of(words), Stream.of("--endpoints", endpoint, "--timeout", "60s"))
                .toArray(String[]::new));
    }

    private Path token(String principal) throws Exception {
        CommandLineRun created = run("auth", "token", principal);
        assertThat(created.err()).isEmpty();
        return Files.writeString(folder.resolve(principal + "-token"), created.out());
    }

    /** The warning comes in the last third of the life of the token, so this test waits for a minute. */
    @Test
    @Tag("nightly")
    @Timeout(180)
    void doctor_warns_before_a_token_expires_and_the_refusal_names_the_end() throws Exception {
        CommandLineRun created = run("auth", "create", "shop", "--allow", "read", "--expires", "60s");
        String file =
                Files.writeString(folder.resolve("expiring"), created.out()).toString();
        assertThat(run("doctor").out()).doesNotContain("access token");

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(run("doctor").out())
                        .containsOnlyOnce("an access token expires in 0 days")
                        .contains("auth list"));

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(at(endpoints.get(2), "list", "--access-token-file", file)
                                .err())
                        .contains("the access token of the request expired on "));
        assertThat(run("auth", "list").out()).contains("(expired ");
        assertThat(run("doctor").out()).doesNotContain("access token");
    }

    @Test
    void each_node_allows_what_the_permissions_say_until_the_token_is_removed() throws Exception {
        String admin = token("ops").toString();
        assertThat(run("auth", "create", "shop", "--allow", "acquire=orders/").code())
                .isZero();
        Path file = token("shop");
        assertThat(run("auth", "enable"))
                .isEqualTo(new CommandLineRun(0, "", "requests without credentials are refused from now on\n"));

        assertThat(run("auth", "list", "--access-token-file", admin).out()).contains("shop", "acquire=orders/");
        List<HoldfastClient> clients = new ArrayList<>();
        for (String endpoint : endpoints) { // followers forward to the leader
            HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(endpoint))
                    .accessTokenFile(file)
                    .build();
            clients.add(client);
            assertThat(client.acquire(LockRequest.of("orders/" + endpoint))).isInstanceOf(Acquisition.Granted.class);
            assertThatThrownBy(() -> client.acquire(LockRequest.of("stock/1")))
                    .isInstanceOf(HoldfastException.Denied.class)
                    .hasMessageContaining("principal 'shop' does not have the permission acquire for 'stock/1'");
            assertThat(at(endpoint, "list")).satisfies(it -> {
                assertThat(it.code()).isEqualTo(ExitCode.DENIED.code());
                assertThat(it.err()).contains("this cluster requires an access token");
            });
        }

        String id = run("auth", "list", "--access-token-file", admin)
                .out()
                .lines()
                .filter(line -> line.startsWith("shop"))
                .findFirst()
                .orElseThrow()
                .replaceAll(" \\([^)]*\\)", "")
                .replaceFirst(".* ", "");
        replaceWithoutFailure(clients.get(1), admin, id);
        String old = Files.readString(folder.resolve("old-token"));
        for (String endpoint : endpoints) {
            try (HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(endpoint))
                    .accessToken(old.strip())
                    .build()) {
                await().atMost(Duration.ofSeconds(60))
                        .untilAsserted(() -> assertThatThrownBy(() -> client.acquire(LockRequest.of("orders/late")))
                                .isInstanceOf(HoldfastException.Denied.class));
            }
        }
        clients.forEach(HoldfastClient::close);
        assertThat(Files.readString(folder.resolve("n1-audit.log.0")))
                .contains("\"principal\":\"ops\"", "AccessService/ChangeAccess", "\"reason\":\"ACCESS_DENIED\"");
    }

    /**
     * Replaces the token in the client's file by that of another principal, and removes the old one, while the client
     * works.
     */
    private void replaceWithoutFailure(HoldfastClient client, String admin, String oldId) throws Exception {
        Path file = folder.resolve("shop-token");
        Files.copy(file, folder.resolve("old-token"));
        String next = run("auth", "create", "next", "--allow", "acquire=orders/", "--access-token-file", admin)
                .out();
        AtomicInteger acquired = new AtomicInteger();
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        Thread worker = Thread.ofPlatform().start(() -> {
            while (!Thread.currentThread().isInterrupted()) {
                try {
                    Acquisition unused = client.acquire(LockRequest.of("orders/busy"));
                    acquired.incrementAndGet();
                } catch (InterruptedException e) {
                    return;
                } catch (RuntimeException e) {
                    failures.add(e);
                    return;
                }
            }
        });
        Files.writeString(file, next);
        await().until(() -> client.admin().access().caller().name().equals("next"));
        assertThat(run("auth", "revoke", "shop", oldId, "--access-token-file", admin)
                        .code())
                .isZero();
        int before = acquired.get();
        await().until(() -> acquired.get() > before + 10 || !failures.isEmpty());
        worker.interrupt();
        worker.join();
        assertThat(failures).isEmpty();
    }

    @Test
    void the_locks_of_a_principal_count_at_all_nodes_and_ports() throws Exception {
        assertThat(run("auth", "create", "shop", "--allow", "acquire").code()).isZero();
        Path shop = token("shop");
        assertThat(run("cluster", "limits", "locks-per-principal=4").code()).isZero();

        List<HoldfastClient> clients = new ArrayList<>();
        for (String endpoint : endpoints) { // followers forward to the leader
            HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(endpoint))
                    .accessTokenFile(shop)
                    .build();
            clients.add(client);
            assertThat(client.acquire(LockRequest.of("lock-" + endpoint).withTtl(Duration.ofMinutes(5))))
                    .isInstanceOf(Acquisition.Granted.class);
        }
        for (int i = 0; i < endpoints.size(); i++) {
            try (HoldfastClient client = clients.get(i);
                    Redis redis = new Redis(redisPorts.get(i))) {
                assertThat(redis.call("AUTH " + Files.readString(shop).strip())).isEqualTo("+OK");
                assertThat(redis.call("SET key a")).isEqualTo("+OK");
                assertThat(redis.call("SET more a")).isEqualTo("-ERR limit reached: at most 4 locks of one principal");
                assertThatThrownBy(() -> client.acquire(LockRequest.of("more")))
                        .isInstanceOf(HoldfastException.LimitReached.class)
                        .hasMessageContaining("at most 4 locks of one principal");
                assertThat(client.admin().limits())
                        .filteredOn(limit -> limit.name().equals("locks-per-principal"))
                        .singleElement()
                        .satisfies(limit -> {
                            assertThat(limit.used()).hasValue(4);
                            assertThat(limit.fullestPrincipal()).contains("shop");
                        });
                assertThat(redis.call("DEL key")).isEqualTo(":1");
            }
        }
    }

    @Test
    void a_release_by_the_token_of_a_client_of_another_protocol_points_to_revoke() throws Exception {
        try (Redis redis = new Redis(redisPorts.getFirst());
                HoldfastClient client =
                        HoldfastClient.builder().endpoints(endpoints).build()) {
            assertThat(redis.call("SET job me NX PX 600000")).isEqualTo("+OK");
            long token =
                    client.get("job", false).orElseThrow().holders().getFirst().token();

            CommandLineRun release = run("release", "job", "--token", Long.toString(token));

            assertThat(release.code()).isEqualTo(1);
            assertThat(release.err())
                    .contains("through another protocol", "'holdfast revoke' with --if-token " + token);
        }
    }

    @Test
    void redis_clients_have_the_same_permissions() throws Exception {
        String admin = Files.readString(token("ops")).strip();
        assertThat(run("auth", "create", "shop", "--allow", "acquire=orders/", "--allow", "read=stock/")
                        .code())
                .isZero();
        String shop = Files.readString(token("shop")).strip();
        assertThat(run("auth", "enable").code()).isZero();

        for (int port : redisPorts) {
            try (Redis client = new Redis(port)) {
                await().untilAsserted(
                                () -> assertThat(client.call("SET orders/1 a")).startsWith("-NOAUTH"));
                assertThat(client.call("AUTH wrong-0123456789012")).startsWith("-WRONGPASS");
                assertThat(client.call("AUTH shop " + shop)).isEqualTo("+OK");
                assertThat(client.call("SET orders/" + port + " a NX PX 10000")).isEqualTo("+OK");
                assertThat(client.call("SET stock/1 a")).startsWith("-NOPERM");
                assertThat(client.call("EXISTS stock/1")).isEqualTo(":0");
                assertThat(client.call("EVAL \"return redis.call('set','stock/1','a')\" 0"))
                        .contains("NOPERM");
                assertThat(client.call("DEL orders/" + port)).isEqualTo(":1");
                assertThat(client.call("AUTH " + admin)).isEqualTo("+OK");
                assertThat(client.call("SET stock/" + port + " a")).isEqualTo("+OK");
            }
        }
    }

    /** Sends commands in one line each, as telnet does. */
    private static final class Redis implements AutoCloseable {
        private final Socket socket;
        private final BufferedReader in;

        Redis(int port) throws IOException {
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            socket.setSoTimeout(20_000);
            in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        }

        String call(String command) throws IOException {
            socket.getOutputStream().write((command + "\r\n").getBytes(StandardCharsets.UTF_8));
            return in.readLine();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Test
    void a_token_alone_releases_a_lock_of_the_same_principal_at_each_node_but_not_of_another_one() throws Exception {
        var unused = token("ops");
        assertThat(run("auth", "create", "shop", "--allow", "acquire=orders/").code())
                .isZero();
        assertThat(run("auth", "create", "rival", "--allow", "acquire=orders/").code())
                .isZero();
        Path shop = token("shop");
        Path rival = token("rival");
        assertThat(run("auth", "enable").code()).isZero();

        for (String endpoint : endpoints) { // followers forward to the leader
            try (HoldfastClient client = HoldfastClient.builder()
                            .endpoints(List.of(endpoint))
                            .accessTokenFile(shop)
                            .build();
                    HoldfastClient other = HoldfastClient.builder()
                            .endpoints(List.of(endpoint))
                            .accessTokenFile(rival)
                            .build()) {
                LockSetRequest request =
                        LockSetRequest.of("orders/1", "orders/2", "orders/3").withTtl(Duration.ofMinutes(5));
                long token = ((LockSetAcquisition.Granted) client.acquireAll(request))
                        .grant()
                        .token();

                assertThatThrownBy(() -> other.holds().releaseByToken(List.of("orders/1"), token, 0))
                        .isInstanceOf(HoldfastException.Denied.class)
                        .hasMessageContaining("does not belong to this principal");
                CommandLineRun released = at(
                        endpoint,
                        "release",
                        "orders/1",
                        "--token",
                        Long.toString(token),
                        "--access-token-file",
                        shop.toString());
                assertThat(released.code()).as(released.err()).isZero();
                assertThat(client.holds().releaseByToken(List.of("orders/1"), token, 0))
                        .isInstanceOf(ReleaseResult.NotHeld.class);
                assertThat(client.holds().releaseByToken(List.of("orders/2", "orders/3"), token, 0))
                        .isEqualTo(new ReleaseResult.Released(token));
            }
        }
    }
}
