package io.holdfast.cli;

import static io.holdfast.cli.CommandLineRun.answered;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.data.TestBackup;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The operators' commands, on a cluster of one node. */
@Tag("faults")
@Timeout(300)
final class OperatorsIT {
    @TempDir
    private static Path folder;

    private static RealHoldfast node;

    @BeforeAll
    static void start() throws Exception {
        node = RealHoldfast.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void a_revocation_lasts_for_the_ttl_and_needs_a_chosen_grace_period_if_that_is_impossible() throws Exception {
        String hour = Long.toString(token(holdfast("acquire", "grace/hour", "--ttl", "1h")));
        String week = Long.toString(token(holdfast("acquire", "grace/week", "--ttl", "7d")));

        assertThat(holdfast("revoke", "grace/hour", "--if-token", hour, "--reason", "r", "--yes")
                        .out())
                .containsPattern("has (1h 0m|59m \\d+s) to stop");
        CommandLineRun refused = holdfast("revoke", "grace/week", "--if-token", week, "--reason", "r", "--yes");
        assertThat(refused.code()).isEqualTo(2);
        assertThat(refused.err()).contains("nothing was changed; the holder has a TTL of 7d 0h");
        assertThat(holdfast("get", "grace/week").out()).doesNotContain("revoked");
        for (List<String> hold : List.of(List.of("grace/hour", hour), List.of("grace/week", week))) {
            assertThat(holdfast(
                                    "revoke",
                                    hold.get(0),
                                    "--if-token",
                                    hold.get(1),
                                    "--reason",
                                    "r",
                                    "--grace",
                                    "0",
                                    "--yes")
                            .code())
                    .isZero();
        }
    }

    @Test
    void a_value_reaches_a_terminal_only_as_text() throws Exception {
        long token =
                token(holdfast("acquire", "text", "--ttl", "10m", "--value", "a\n\u001b[2Jb", "--label", "x\u202ey"));

        for (List<String> command : List.of(
                List.of("get", "text"),
                List.of("history", "text"),
                List.of("watch", "text", "--from", Long.toString(token / 65_536), "--count", "1"),
                List.of("observe", "text", "--count", "1"))) {
            assertThat(holdfast(command.toArray(String[]::new)).out())
                    .contains("\"a\\u000a\\u001b[2Jb\"", "[x\\u202ey]");
        }
    }

    @Test
    void members_are_listed_with_their_leader() throws Exception {
        CommandLineRun text = holdfast("cluster", "members");
        CommandLineRun json = holdfast("cluster", "members", "-o", "json");

        assertThat(text.code()).isZero();
        assertThat(text.out())
                .matches(
                        "NODE +CLIENT +RAFT *\nn1 +" + node.endpoint() + " +127\\.0\\.0\\.1:\\d+ +leader, term \\d+\n");
        assertThat(json.out())
                .matches("\\{\"leader\":\"n1\",\"term\":\"\\d+\",\"members\":\\[\\{\"id\":\"n1\",\"endpoint\":\""
                        + node.endpoint() + "\",\"raftAddress\":\"127\\.0\\.0\\.1:\\d+\"}]}\n");
    }

    @Test
    void everyday_commands_run_without_the_server_s_classes() throws Exception {
        String at = node.endpoint();

        assertThat(CommandLineRun.withoutServer(
                        "acquire", "everyday", "--ttl", "10m", "--endpoints", at, "--timeout", "60s"))
                .satisfies(it -> assertThat(it.err()).isEmpty())
                .satisfies(it -> assertThat(it.code()).isZero());
        assertThat(CommandLineRun.withoutServer("cluster", "members", "--endpoints", at, "--timeout", "60s")
                        .code())
                .isZero();
        assertThat(answered(() -> CommandLineRun.withoutServer("snapshot", "--endpoints", at))
                        .code())
                .isZero();
        assertThat(CommandLineRun.withoutServer("--help").code()).isZero();
    }

    @Test
    void a_new_cluster_soon_has_the_newest_feature_level() throws Exception {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(
                                holdfast("cluster", "status", "-o", "json").out())
                        .contains("\"featureLevel\":" + FeatureLevel.NEWEST + ",\"featureLevelKnown\":"
                                + FeatureLevel.NEWEST + ",\"priority\":0}"));
    }

    @Test
    void a_limit_is_set_for_the_whole_cluster_and_shown_with_its_current_use() throws Exception {
        // More than other tests leave behind in any namespace.
        assertThat(holdfast("lock-all", "tenant/1", "tenant/2", "tenant/3", "--ttl", "10m")
                        .code())
                .isZero();

        assertThat(holdfast("cluster", "limits", "locks-per-namespace=3").out()).matches("""
                        LIMIT +VALUE +USED +FULLEST +DEFAULT +HIGHEST
                        locks-per-namespace +3 +3 +tenant +4000000 +100000000
                        """);
        assertThat(holdfast("acquire", "tenant/4").err())
                .isEqualTo("holdfast: limit reached: there can be at most 3 locks of one namespace\n");
        assertThat(holdfast("cluster", "limits", "locks-per-namespace=4000000").code())
                .isZero();
        assertThat(holdfast("acquire", "tenant/4").code()).isZero();

        assertThat(holdfast("cluster", "limits", "-o", "json").out())
                .contains("{\"name\":\"leases\",\"most\":4000000,", "{\"name\":\"waiters-per-lock\",");
        assertThat(holdfast("cluster", "limits", "locks-per-set=129"))
                .isEqualTo(new CommandLineRun(2, "", "holdfast: locks-per-set is 129; it must be 0 to 128\n"));
        assertThat(holdfast("cluster", "limits", "lock=1").code()).isEqualTo(2);
        assertThat(holdfast("cluster", "limits", "locks").code()).isEqualTo(2);
    }

    @Test
    void leadership_cannot_be_transferred_in_a_cluster_of_one() throws Exception {
        assertThat(holdfast("cluster", "transfer-leader", "n1"))
                .isEqualTo(new CommandLineRun(0, "n1 is the leader\n", ""));
        assertThat(holdfast("cluster", "transfer-leader"))
                .isEqualTo(new CommandLineRun(1, "", "holdfast: n1 is the only member, so no other node can lead\n"));
        assertThat(holdfast("cluster", "transfer-leader", "n9", "-o", "json"))
                .isEqualTo(new CommandLineRun(
                        1,
                        "",
                        "{\"error\":\"NO_SUCH_MEMBER\",\"message\":\"no member has the id n9\",\"field\":\"\"}\n"));
    }

    @Test
    void an_invalid_member_is_refused_with_field_value_and_limit() throws Exception {
        assertThat(holdfast("cluster", "add", "n 4", "--client", "h:1", "--raft", "h:2", "-o", "json")
                        .err())
                .contains("\"error\":\"INVALID_ARGUMENT\"")
                .contains("node_id is \\\"n 4\\\"; it must be 1 to 64 letters, digits,")
                .contains("\"field\":\"node_id\"");
        assertThat(holdfast("cluster", "add", "n4", "--client", "h", "--raft", "h:2"))
                .satisfies(it -> {
                    assertThat(it.code()).isEqualTo(2);
                    assertThat(it.err()).startsWith("holdfast: endpoint is \"h\"; it must be host:port");
                });
        assertThat(holdfast("cluster", "add", "n4", "--client", "h:1", "--raft", "h:2", "--catch-up", "2h"))
                .isEqualTo(new CommandLineRun(2, "", "holdfast: --catch-up is 2h 0m; it must be 1s to 1h\n"));
        assertThat(holdfast("cluster", "add", "n4", "--client", "h:1").code()).isEqualTo(2);
    }

    @Test
    void a_file_that_is_not_a_backup_is_refused_by_name() throws Exception {
        Path none = Files.writeString(folder.resolve("none.zip"), "no zip at all");
        Path missing = folder.resolve("missing.zip");

        assertThat(holdfast("backup", "verify", none.toString(), "-o", "json")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.err())
                    .contains("\"error\":\"BACKUP_UNUSABLE\"")
                    .contains(none + ": is not a complete ZIP file");
        });
        assertThat(holdfast("backup", "verify", missing.toString()))
                .isEqualTo(new CommandLineRun(2, "", "holdfast: " + missing + ": there is no such file\n"));
        assertThat(holdfast("backup").code()).isEqualTo(2);
    }

    @Test
    void a_backup_with_right_checksums_is_refused_if_it_cannot_be_restored() throws Exception {
        TestBackup backup = new TestBackup(Files.createDirectory(folder.resolve("snapshot")));
        Path file = Files.write(folder.resolve("no-state.zip"), backup.bytes());

        assertThat(holdfast("backup", "verify", file.toString())).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.err()).contains(file + ": its files are not a snapshot");
        });
    }

    @Test
    void a_valid_backup_is_described() throws Exception {
        Path file = Path.of("../lock-server/src/test/resources/released/569ade5-format-4/backup.zip")
                .toAbsolutePath();

        assertThat(holdfast("backup", "verify", file.toString()).out())
                .startsWith("backup     " + file
                        + " is complete and undamaged\nmade at    2026-12-26T13:12:01.195707972Z by Holdfast ")
                .contains("\nindex      93, term 2\ndigest     1dd81a5e873e9478\n");
        assertThat(holdfast("backup", "verify", file.toString(), "-o", "json")).satisfies(it -> {
            assertThat(it.code()).isZero();
            assertThat(it.out())
                    .contains("\"cluster\":\"released\",\"term\":\"2\",\"index\":\"93\"")
                    .contains("\"lastToken\":\"2883584\",\"featureLevel\":4,\"digest\":\"1dd81a5e873e9478\"");
        });
    }

    @Test
    void a_snapshot_is_taken_once_for_each_state() throws Exception {
        var unused = holdfast("acquire", "snapshot/1", "--ttl", "10m");

        assertThat(answered(() -> holdfast("snapshot")).out())
                .matches("n1 took a snapshot at index \\d+, term \\d+ \\(.* KiB\\)\n");
        // Lease ticks change the state, unless the second snapshot follows at once.
        assertThat(answered(() -> holdfast("snapshot", "--node", "n1", "-o", "json"))
                        .out())
                .matches(
                        "\\{\"node\":\"n1\",\"term\":\"\\d+\",\"index\":\"\\d+\",\"taken\":(true|false),\"bytes\":\"\\d+\"}\n");
        assertThat(answered(() -> holdfast("snapshot", "--node", "n9")))
                .isEqualTo(new CommandLineRun(1, "", "holdfast: no member has the id n9\n"));
    }

    @Test
    void a_cluster_is_restored_from_its_backup() throws Exception {
        Path backup = folder.resolve("monday.zip");
        var held = holdfast("acquire", "restored/1", "--ttl", "10m", "--owner", "A");
        assertThat(held.code()).isZero();
        long monthLong = token(holdfast("acquire", "long/month", "--ttl", "30d"));

        CommandLineRun made = holdfast("backup", backup.toString());
        assertThat(made.out())
                .startsWith("backup     " + backup + "\nmade by    n1 of cluster test\nindex      ")
                .containsPattern(
                        "\ndigest     [0-9a-f]{16}\nsize       \\d+ bytes \\(.* KiB unpacked\\)\nsha256     [0-9a-f]{64}\n");
        assertThat(holdfast("backup", "verify", backup.toString()).out())
                .contains(
                        made.out().lines().filter(it -> it.startsWith("digest")).toList());
        assertThat(holdfast("backup", backup.toString()))
                .isEqualTo(new CommandLineRun(2, "", "holdfast: " + backup + " exists already; --force replaces it\n"));
        long lost = token(holdfast("acquire", "restored/2", "--ttl", "10m"));

        MemberConfig fresh = new MemberConfig("n1", FreePort.next(), FreePort.next());
        Path config = Files.writeString(
                folder.resolve("new.yaml"), ConfigText.of("next", "n1", folder.resolve("new"), List.of(fresh)));
        String[] restore = {"restore", backup.toString(), "--config", config.toString()};
        assertThat(CommandLineRun.of(restore)).satisfies(it -> {
            assertThat(it.code()).isEqualTo(2);
            assertThat(it.err())
                    .startsWith("holdfast: nothing was restored: ")
                    .contains("confirm with --force-new-epoch");
        });
        String[] confirmed = {"restore", backup.toString(), "--config", config.toString(), "--force-new-epoch"};
        assertThat(CommandLineRun.of(confirmed).out())
                .startsWith("restored   n1 of cluster next, in " + folder.resolve("new") + "\nfrom       " + backup)
                .contains("principals and access tokens are those of the restored state")
                .contains("from the backup, 1 with more than an hour left")
                .containsPattern("\n +restored/1 +" + token(held) + " ")
                .containsPattern("\n +long/month +" + monthLong + " +(29|30)d")
                .endsWith("\nnext       start this node\n");
        assertThat(CommandLineRun.of(confirmed)).satisfies(it -> {
            assertThat(it.code()).isEqualTo(2);
            assertThat(it.err()).contains("is not empty: it contains cluster-id");
        });

        String at = fresh.client().toString();
        long last;
        String clusterId;
        try (Node restored = Node.start(ConfigFile.load(config), reason -> {})) {
            assertThat(restored).isNotNull();
            assertThat(CommandLineRun.of("get", "restored/1", "--endpoints", at, "--timeout", "60s")
                            .out())
                    .contains("locked by A")
                    .contains(", token " + token(held) + ", from a backup)");
            CommandLineRun check =
                    CommandLineRun.of("check", "restored/1", Long.toString(token(held)), "--endpoints", at);
            assertThat(check.code()).isEqualTo(1);
            assertThat(check.out()).startsWith("STALE  the hold is from a backup");
            assertThat(CommandLineRun.of("why", "restored/1", "-o", "json", "--endpoints", at)
                            .out())
                    .contains("\"fromBackup\":true");
            last = token(CommandLineRun.of("acquire", "restored/2", "--endpoints", at, "--timeout", "60s"));
            assertThat(last).isGreaterThan(lost + (1L << 49));
            clusterId = clusterId(at);
        }

        // This cluster is lost, too, and the same file is restored again.
        assertThat(CommandLineRun.of(
                        "restore",
                        backup.toString(),
                        "--config",
                        config.toString(),
                        "--force-new-epoch",
                        "--replace",
                        "--discard-newer",
                        "--output=json"))
                .satisfies(it -> {
                    assertThat(it.err()).contains("the old data is now in " + folder.resolve("new.aside-"));
                    assertThat(it.out())
                            .contains("\"longHoldCount\":1,\"longHolds\":[{\"name\":\"long/month\",\"token\":\""
                                    + monthLong + "\"");
                });
        try (Node again = Node.start(ConfigFile.load(config), reason -> {})) {
            assertThat(again).isNotNull();
            // The lock restored/2 can still be blocked for its holder in the state that was given up.
            assertThat(token(CommandLineRun.of("acquire", "restored/3", "--endpoints", at, "--timeout", "60s")))
                    .isGreaterThan(last);
            assertThat(clusterId(at)).hasSize(32).isNotEqualTo(clusterId).endsWith(clusterId.substring(16));
        }
    }

    private static String clusterId(String endpoint) {
        return answered(() -> CommandLineRun.of("cluster", "status", "--endpoints", endpoint))
                .out()
                .lines()
                .filter(line -> line.startsWith("cluster id "))
                .findFirst()
                .orElseThrow()
                .substring("cluster id ".length());
    }

    @Test
    void a_backup_is_made_from_the_folder_of_a_stopped_node_up_to_a_log_index() throws Exception {
        MemberConfig self = new MemberConfig("n1", FreePort.next(), FreePort.next());
        String at = self.client().toString();
        Path lost = Files.writeString(
                folder.resolve("stopped.yaml"), ConfigText.of("test", "n1", folder.resolve("stopped"), List.of(self)));
        Path next = Files.writeString(
                folder.resolve("next.yaml"), ConfigText.of("test", "n1", folder.resolve("next"), List.of(self)));
        String file = folder.resolve("rescued.zip").toString();
        long kept;
        long dropped;
        try (Node running = Node.start(ConfigFile.load(lost), reason -> {})) {
            kept = token(CommandLineRun.of("acquire", "kept", "--ttl", "10m", "--endpoints", at, "--timeout", "60s"));
            dropped = token(
                    CommandLineRun.of("acquire", "dropped", "--ttl", "10m", "--endpoints", at, "--timeout", "60s"));
            assertThat(CommandLineRun.of("backup", file, "--config", lost.toString())
                            .err())
                    .contains("in use by a running node");
        }

        assertThat(CommandLineRun.of("backup", file, "--config", lost.toString(), "--up-to", "999999"))
                .satisfies(it -> {
                    assertThat(it.code()).isEqualTo(1);
                    assertThat(it.err()).contains("the log has no entry after");
                });
        assertThat(CommandLineRun.of("backup", file, "--up-to", "5").err()).contains("--up-to needs --config");
        long index = kept / 65_536;
        assertThat(CommandLineRun.of("backup", file, "--config", lost.toString(), "--up-to", "" + index)
                        .out())
                .contains("\nindex      " + index + ", term ");
        assertThat(CommandLineRun.of("restore", file, "--config", next.toString(), "--force-new-epoch")
                        .code())
                .isZero();

        try (Node restored = Node.start(ConfigFile.load(next), reason -> {})) {
            assertThat(CommandLineRun.of("get", "kept", "--endpoints", at, "--timeout", "60s")
                            .out())
                    .contains("token " + kept);
            assertThat(token(CommandLineRun.of("acquire", "dropped", "--endpoints", at, "--timeout", "60s")))
                    .isGreaterThan(dropped);
        }
    }

    private static long token(CommandLineRun acquired) {
        return Long.parseLong(acquired.out()
                .lines()
                .filter(it -> it.startsWith("  token"))
                .findFirst()
                .orElseThrow()
                .substring(7)
                .strip());
    }

    private static CommandLineRun holdfast(String... arguments) throws IOException, InterruptedException {
        List<String> line = new java.util.ArrayList<>(List.of(arguments));
        boolean isLocal = line.get(0).equals("backup") && line.contains("verify");
        if (!isLocal) {
            line.addAll(List.of("--endpoints", node.endpoint(), "--timeout", "60s"));
        }
        return CommandLineRun.of(line.toArray(String[]::new));
    }
}
