package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.holdfast.cli.CommandLineRun;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.GetCallerRequest;
import io.holdfast.v1.ListPrincipalsRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes access away in a cluster of {@code init}, whose nodes run in this JVM. */
@Tag("slow")
class WithdrawnAccessIT {
    private static final String NET = "127." + (ProcessHandle.current().pid() % 200 + 1) + ".8.";
    private static final int DENIED = 5;

    private final int port = Math.min(Ports.free(), 65_000);
    private final Map<Integer, Node> nodes = new HashMap<>();

    @TempDir
    Path folder;

    private Path ops;

    @BeforeEach
    void startCluster() throws Exception {
        init("--client-port", "" + port, "--data", "data", NET + 1, NET + 2, NET + 3);
        ops = folder.resolve("operator/ops-token");
        for (int host = 1; host <= 3; host++) {
            setup(host, "--no-start");
            start(host);
        }
        eventually(() -> succeeds(at(1, ops, "auth", "create", "copier", "--allow", "backup")));
    }

    @AfterEach
    void stopNodes() {
        nodes.values().parallelStream().forEach(Node::close);
        nodes.clear();
    }

    @Test
    void removed_tokens_stay_removed_at_a_node_that_was_down_and_after_a_restore() throws Exception {
        Path leaked = token("leaked", "auth", "create", "shop", "--allow", "acquire=orders/");
        Path team = token("team", "auth", "create", "team", "--allow", "acquire=jobs/");
        Path copier = token("copier", "auth", "token", "copier");
        String backup = folder.resolve("locks.zip").toString();
        assertThat(at(2, copier, "get", "orders/1").code()).isEqualTo(DENIED);
        succeeds(at(3, team, "acquire", "jobs/long", "--ttl", "1h"));
        eventually(() -> assertThat(lineOf("team")).contains("last used"));
        assertThat(lineOf("shop")).contains("no use recorded");
        String idOfOps = AccessTokens.hash(Files.readString(ops).strip()).substring(0, 12);
        eventually(() -> assertThat(lineOf("(access.tokens)")).contains(idOfOps + " (last used"));
        assertThat(succeeds(at(1, ops, "auth", "list", "--file-tokens", "-o", "json"))
                        .out())
                .contains(idOfOps, "lastUsed", "\"exposed\":false")
                .doesNotContain("shop");
        Objects.requireNonNull(nodes.remove(3)).close();
        // The third host is older than the backup, which needs no decision while it has its data.
        succeeds(at(1, ops, "auth", "create", "reader", "--allow", "read"));
        succeeds(at(2, copier, "backup", backup));

        Path oldOps = Files.copy(ops, folder.resolve("old-ops"));
        Files.writeString(folder.resolve("operator/access-tokens"), "a-new-token-of-the-operator\n");
        Files.delete(ops);
        init();
        setup(1, "--no-start");
        // The second host keeps its file.
        eventually(() -> assertThat(at(2, oldOps, "auth", "list").err()).contains("withdraws it for good"));
        String id = Pattern.compile("[0-9a-f]{12}")
                .matcher(lineOf("shop"))
                .results()
                .findFirst()
                .orElseThrow()
                .group();
        assertThat(succeeds(at(1, ops, "auth", "list")).out()).doesNotContain(idOfOps, "clear text");
        succeeds(at(1, ops, "auth", "revoke", "shop", id));
        Path replacement = token("replacement", "auth", "token", "shop");
        assertThat(succeeds(at(1, ops, "auth", "delete", "team")).out()).contains("jobs/long");
        stopNodes();

        // Only the first host knows of the changes: the second has lost its disk, and the third was down.
        Folders.delete(host(2).resolve("data"));
        String epoch = Long.toString(Instant.now().getEpochSecond() + 1);
        List<String> restore = List.of(
                "restore", backup, "--replace", "--discard-newer", "--force-new-epoch", "--epoch", epoch, "--config");
        succeeds(run(restore, config(1)));
        assertThat(run(restore, config(2)).err()).contains("nothing was restored", "shop", "--trust-backup-access");
        succeeds(run(restore, config(2), "--trust-backup-access"));
        succeeds(run(restore, config(3)));
        for (int host : List.of(3, 2, 1)) {
            start(host);
        }

        for (int host : List.of(3, 2, 1)) {
            for (Path removed : List.of(leaked, team, oldOps)) {
                assertThat(at(host, removed, "auth", "whoami").code())
                        .as("%s at %d", removed, host)
                        .isEqualTo(DENIED);
            }
            succeeds(at(host, replacement, "acquire", "orders/" + host));
        }
        assertThat(host(1).resolve("data/audit.log.0")).content().contains("ACCESS_DENIED");
    }

    @Test
    void a_restored_cluster_waits_for_each_host_and_keeps_what_a_skipped_one_knows() throws Exception {
        Path team = token("team", "auth", "create", "team", "--allow", "admin");
        String backup = folder.resolve("locks.zip").toString();
        succeeds(at(1, ops, "backup", backup));
        succeeds(at(1, ops, "auth", "allow", "team", "--allow", "acquire=jobs/"));
        Path newer = token("newer", "auth", "token", "team");
        eventually(() -> succeeds(at(3, newer, "auth", "whoami")));
        stopNodes();
        // Only the file of the first host knows that this token has ended.
        Path oldOps = Files.move(ops, folder.resolve("old-ops"));
        Files.writeString(folder.resolve("operator/access-tokens"), "a-new-token-of-the-operator\n");
        init();
        setup(1, "--no-start");
        Folders.delete(host(1).resolve("data"));
        Folders.delete(host(2).resolve("data"));
        String epoch = Long.toString(Instant.now().getEpochSecond() + 1);
        List<String> restore = List.of(
                "restore",
                backup,
                "--replace",
                "--discard-newer",
                "--force-new-epoch",
                "--trust-backup-access",
                "--epoch",
                epoch);
        for (int host = 1; host <= 3; host++) {
            succeeds(run(restore, "--config", config(host)));
        }

        start(1);
        start(2);

        eventually(
                () -> assertThat(within("4s", 1, team, "auth", "whoami").err()).contains("waits for n3,"));
        Files.createFile(host(2).resolve("data/skip-missing-hosts"));
        assertThat(at(2, oldOps, "auth", "whoami").code()).isEqualTo(DENIED);
        Path other = token("other", "auth", "create", "other", "--allow", "read");

        start(3);

        // The command can reach the leader before the report of n3 does.
        eventually(() -> assertThat(at(3, team, "acquire", "orders/1").code()).isEqualTo(DENIED));
        succeeds(at(3, newer, "acquire", "jobs/1"));
        succeeds(at(3, other, "auth", "whoami"));
    }

    @Test
    void only_a_decision_gives_up_what_a_host_knows_after_a_restore() throws Exception {
        String backup = folder.resolve("locks.zip").toString();
        succeeds(at(1, ops, "backup", backup));
        Path newer = token("newer", "auth", "token", "copier");
        eventually(() -> succeeds(at(3, newer, "auth", "whoami")));
        stopNodes();
        String epoch = Long.toString(Instant.now().getEpochSecond() + 1);
        List<String> restore = List.of(
                "restore", backup, "--replace", "--discard-newer", "--force-new-epoch", "--epoch", epoch, "--config");

        // A single survivor cannot know whether it has missed a change.
        Path alone = Files.writeString(
                host(3).resolve("alone.yaml"),
                Files.readString(Path.of(config(3))).replaceAll("(?m)^  - \\{ id: n[12],.*\n", ""));
        assertThat(run(restore, alone.toString()).err())
                .contains("nothing was restored", "[n3] are not a majority of the old ones [n1, n2, n3]");

        for (int host = 1; host <= 3; host++) {
            succeeds(run(restore, config(host)));
        }
        List<String> rejoin = List.of("server", "--rejoin", "--no-start", "--config", config(3));
        assertThat(run(rejoin).err()).contains("was not moved aside", "removed tokens could work again");
        Files.delete(host(3).resolve("data/access"));
        eventually(() -> succeeds(run(rejoin))); // the name for the old data changes only once a second
        for (int host = 1; host <= 3; host++) {
            start(host);
        }

        eventually(() -> assertThat(within("4s", 3, ops, "auth", "whoami").err())
                .contains(NET + "3:" + port + ": the restored cluster waits for n3,"));
        assertThat(within("1s", 1, ops, "auth", "whoami").code()).isNotZero();
        Files.createFile(host(3).resolve("data/skip-missing-hosts"));
        succeeds(at(3, newer, "auth", "whoami"));
    }

    @Test
    void a_removed_host_has_no_access_also_after_its_name_has_returned() throws Exception {
        assertThat(permissionsOfHost(host(3))).isEqualTo("ADMIN");
        Objects.requireNonNull(nodes.remove(1)).close();
        Path first = Path.of(config(1));
        Files.writeString(
                first, Files.readString(first).replace("access:\n", "access:\n  member-certificates: admin\n"));
        start(1);
        eventually(() -> assertThat(listAsThirdHost(1)).isEqualTo(Status.Code.OK));
        assertThat(listAsThirdHost(2)).isEqualTo(Status.Code.PERMISSION_DENIED);
        Objects.requireNonNull(nodes.remove(3)).close();

        succeeds(at(1, ops, "cluster", "remove", "n3"));

        eventually(
                () -> assertThat(listAsThirdHost(1)).isIn(Status.Code.PERMISSION_DENIED, Status.Code.UNAUTHENTICATED));

        eventually(() -> assertThatThrownBy(() -> permissionsOfHost(host(3))).hasMessageContaining("present member"));
        Path oldDisk = Files.move(host(3), folder.resolve("old-disk"));
        setup(3, "--no-start");
        start(3);
        assertThat(setup(3).out()).contains("no permission");
        Objects.requireNonNull(nodes.remove(3)).close();
        Folders.delete(host(3));

        init("--remove", NET + 3);
        init("--add", NET + 3);
        setup(1, "--no-start");
        setup(2, "--no-start");
        setup(3, "--no-start");
        start(3);
        eventually(() -> assertThat(setup(3).out()).contains("n4 serves"));

        succeeds(at(3, ops, "acquire", "a"));
        eventually(() -> assertThat(permissionsOfHost(host(3))).isEqualTo("ADMIN"));
        assertThatThrownBy(() -> permissionsOfHost(oldDisk)).hasMessageContaining("present member");
    }

    /** {@return what the first node allows a request that the third host forwards with the files in a folder} */
    private String permissionsOfHost(Path files) throws IOException {
        ManagedChannel channel = connectAsThirdHost(1, files);
        try {
            Metadata headers = new Metadata();
            headers.put(AccessControl.FORWARDED_BY, "n3");
            return AccessServiceGrpc.newBlockingStub(
                            ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)))
                    .withDeadlineAfter(1, TimeUnit.MINUTES)
                    .getCaller(GetCallerRequest.getDefaultInstance())
                    .getPermissions(0)
                    .getPermission()
                    .name();
        } finally {
            channel.shutdownNow();
        }
    }

    /** {@return how one node answers a request for the principals} The command would move on to the leader. */
    private Status.Code listAsThirdHost(int number) throws IOException {
        ManagedChannel channel = connectAsThirdHost(number, host(3));
        try {
            AccessServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(1, TimeUnit.MINUTES)
                    .listPrincipals(ListPrincipalsRequest.getDefaultInstance());
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        } finally {
            channel.shutdownNow();
        }
    }

    private ManagedChannel connectAsThirdHost(int number, Path files) throws IOException {
        return Grpc.newChannelBuilder(
                        NET + number + ":" + port,
                        TlsChannelCredentials.newBuilder()
                                .trustManager(files.resolve("ca.pem").toFile())
                                .keyManager(
                                        files.resolve(NET + "3.pem").toFile(),
                                        files.resolve(NET + "3.key").toFile())
                                .build())
                .proxyDetector(address -> null)
                .build();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(assertion);
    }

    private String lineOf(String principal) {
        return succeeds(at(1, ops, "auth", "list"))
                .out()
                .lines()
                .filter(it -> it.startsWith(principal))
                .findFirst()
                .orElseThrow();
    }

    private Path token(String file, String... command) throws IOException {
        return Files.writeString(
                folder.resolve(file), succeeds(at(1, ops, command)).out());
    }

    private Path host(int number) {
        return folder.resolve("host-" + number);
    }

    private String config(int number) {
        return host(number).resolve("node.yaml").toString();
    }

    private void start(int number) throws Exception {
        nodes.put(number, Node.start(ConfigFile.load(Path.of(config(number))), reason -> {}));
    }

    private void init(String... words) {
        succeeds(run(List.of("init", "--dir", folder.resolve("operator").toString()), words));
    }

    private CommandLineRun setup(int number, String... words) {
        String file = folder.resolve("operator/" + NET + number + ".holdfast").toString();
        return succeeds(run(List.of("setup", file, "--dir", host(number).toString()), words));
    }

    private CommandLineRun at(int number, Path token, String... words) {
        return within("1m", number, token, words);
    }

    private CommandLineRun within(String timeout, int number, Path token, String... words) {
        return run(
                List.of(words),
                "--endpoints",
                NET + number + ":" + port,
                "--timeout",
                timeout,
                "--tls-ca",
                folder.resolve("operator/tls/ca.pem").toString(),
                "--access-token-file",
                token.toString());
    }

    private static CommandLineRun run(List<String> first, String... more) {
        return CommandLineRun.of(Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new));
    }

    private static CommandLineRun succeeds(CommandLineRun run) {
        assertThat(run.code()).as("%s", run).isZero();
        return run;
    }
}
