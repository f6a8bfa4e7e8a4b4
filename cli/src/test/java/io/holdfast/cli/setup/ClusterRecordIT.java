package io.holdfast.cli.setup;

import static io.holdfast.cli.setup.TestHosts.DENIED;
import static io.holdfast.cli.setup.TestHosts.eventually;
import static io.holdfast.cli.setup.TestHosts.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.statemachine.disk.Folders;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes members and access in a cluster of {@code init}, whose nodes run in this JVM. */
@Tag("slow")
class ClusterRecordIT {
    @TempDir
    Path folder;

    @Test
    void a_cluster_lives_through_a_year() throws Exception {
        try (TestHosts hosts = TestHosts.ofInit(folder, 8)) {
            Year.liveThrough(hosts);
        }
    }

    @Test
    void a_file_neither_revokes_nor_adds_a_token_and_a_host_can_make_an_administrator() throws Exception {
        try (TestHosts hosts = TestHosts.ofInit(folder, 9)) {
            assertThat(succeeds(hosts.as(hosts.ops, "auth", "list")).out()).contains("operator", "monitoring");
            Path added = Files.writeString(folder.resolve("added"), "a-token-that-only-a-file-has\n");
            for (int host : hosts.running()) {
                Files.writeString(hosts.home(host).resolve(FirstAccess.FILE), Files.readString(added));
            }

            eventually(() -> assertThat(hosts.as(hosts.ops, "doctor").out()).contains("a file revokes nothing"));
            assertThat(hosts.as(added, "auth", "whoami").code()).isEqualTo(DENIED);

            Files.delete(folder.resolve("operator/tls/ca.key"));
            assertThat(hosts.as(added, "auth", "recover", "operator").code()).isEqualTo(DENIED);
            Path recovered = Files.writeString(
                    folder.resolve("recovered"),
                    succeeds(CommandLineRun.of("auth", "recover", "operator", "--config", hosts.config(2)))
                            .out());
            eventually(() -> assertThat(
                            succeeds(hosts.as(recovered, "auth", "whoami")).out())
                    .contains("admin"));
            eventually(() ->
                    assertThat(hosts.as(hosts.ops, "auth", "whoami").code()).isEqualTo(DENIED));
        }
    }

    @Test
    void a_removed_host_returns_only_by_a_command() throws Exception {
        try (TestHosts hosts = TestHosts.ofInit(folder, 10)) {
            succeeds(hosts.as(hosts.ops, "cluster", "remove", "n3"));
            succeeds(hosts.as(hosts.ops, "cluster", "remove", "n3"));
            assertThat(hosts.awaitEnd(3)).contains("removed");
            succeeds(CommandLineRun.of("server", "--rejoin", "--no-start", "--config", hosts.config(3)));
            hosts.start(3);
            assertThat(hosts.setup(3).out()).contains("no permission");
            assertThat(hosts.tryInit("--add", hosts.name(3)).err()).contains("belongs to a removed member");

            MemberConfig self = ConfigFile.load(Path.of(hosts.config(3))).self();
            succeeds(hosts.as(
                    hosts.ops,
                    "cluster",
                    "add",
                    "n3",
                    "--client",
                    "" + self.client(),
                    "--raft",
                    "" + self.raft(),
                    "--wait",
                    "1m"));
            hosts.awaitMembers("n1", "n2", "n3");

            // The operator removes it by mistake, and adds it again with a new key.
            hosts.init("--remove", hosts.name(3));
            assertThat(hosts.awaitEnd(3)).contains("removed");
            hosts.init("--add", hosts.name(3));
            hosts.setUpAndStart(3);
            hosts.awaitMembers("n1", "n2", "n4");
        }
    }

    @Test
    void a_host_whose_state_is_older_than_the_restored_one_joins_without_an_option() throws Exception {
        try (TestHosts hosts = TestHosts.ofInit(folder, 12)) {
            hosts.stop(3);
            eventually(() -> succeeds(hosts.as(hosts.ops, "cluster", "transfer-leader", "n1")));
            succeeds(hosts.as(hosts.ops, "acquire", "late", "--ttl", "1h"));
            hosts.close();
            succeeds(hosts.restore(1, "--replace", "--force-new-epoch", "--trust-backup-access"));
            hosts.start(1);

            eventually(() -> assertThat(succeeds(hosts.restore(3, "--join")).err())
                    .contains("the old data is now in")
                    .doesNotContain("given up"));
        }
    }

    @Test
    void no_empty_cluster_begins_while_one_host_has_backups() throws Exception {
        try (TestHosts hosts = TestHosts.ofInit(folder, 11)) {
            eventually(() -> assertThat(EarlierData.of(ConfigFile.load(Path.of(hosts.config(3))))
                            .backups())
                    .isNotEmpty());
            hosts.close();
            for (int host = 1; host <= 3; host++) {
                Folders.delete(hosts.home(host).resolve("data"));
                if (host < 3) {
                    Folders.delete(hosts.home(host).resolve("data.backups"));
                }
                hosts.start(host);
            }

            eventually(() -> assertThat(hosts.as(hosts.ops, "cluster", "status", "-o", "json")
                            .out())
                    .contains("its host has data of an earlier cluster"));
        }
    }
}
