package io.holdfast.server.released;

import static io.holdfast.server.released.NodeProbe.ADMIN_TOKEN;
import static io.holdfast.server.released.NodeProbe.SHOP_TOKEN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.TextFormat;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;

/** Makes a node of a released version write the files that {@link ReleasedDataIT} opens. See the README beside them. */
public final class ReleasedDataWriter {
    /** Lease time stands still while no node runs, so the leases are alive whenever a test starts. */
    static final String DAY = "ttl_ms: 86400000";

    private final NodeProbe node;
    private final int level;
    private int requests;

    ReleasedDataWriter(NodeProbe node, int level) {
        this.node = node;
        this.level = level;
    }

    /** Takes the {@code holdfast} command of the release, the feature level, and the new folder for the files. */
    public static void main(String[] arguments) throws Exception {
        String holdfast = Path.of(arguments[0]).toAbsolutePath().toString();
        int level = Integer.parseInt(arguments[1]);
        Path out = Files.createDirectory(Path.of(arguments[2]));
        Path work = Files.createTempDirectory("holdfast-released");
        try (NodeProbe node = new NodeProbe(level)) {
            Path config = Files.writeString(
                    work.resolve("n1.yaml"), node.configuration() + "upgrade: {max-feature-level: " + level + "}\n");
            Process process = new ProcessBuilder(holdfast, "server", "--config", config.toString())
                    .inheritIO()
                    .start();
            try {
                new ReleasedDataWriter(node, level).fill(List.of(node));
                Files.write(out.resolve("content.txt"), node.content());
                // A frozen node leaves the same files as a killed one. Not each release can start from all its data.
                signal(process, "STOP");
                DataArchive.pack(work.resolve("data"), out.resolve("data.zip"));
                signal(process, "CONT");

                // A backup takes a snapshot, so it comes after the data folder was saved.
                assertThat(node.content()).isEqualTo(Files.readAllLines(out.resolve("content.txt")));
                ProcessBuilder backup = new ProcessBuilder(
                        holdfast, "backup", out.resolve("backup.zip").toString(), "--endpoints", node.clientAddress());
                if (level >= 4) {
                    backup.environment().put("HOLDFAST_ACCESS_TOKEN", ADMIN_TOKEN);
                }
                assertThat(backup.inheritIO().start().waitFor()).isZero();
            } finally {
                kill(process);
            }
        }
    }

    private static void signal(Process process, String name) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    static void kill(Process process) throws InterruptedException {
        List<ProcessHandle> children = process.descendants().toList();
        children.forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().waitFor();
        children.forEach(child -> child.onExit().join());
    }

    /** Fills the store through the leader. All members take a snapshot after the first half. */
    void fill(List<NodeProbe> members) throws IOException {
        await().atMost(NodeProbe.TIMEOUT)
                .until(() -> node.call(ClusterServiceGrpc.getGetNodeStatusMethod(), "")
                                .getFeatureLevel()
                        == level);
        if (level >= 4) {
            addPrincipal("ops", "permission: ADMIN", ADMIN_TOKEN);
            addPrincipal("shop", "permission: ACQUIRE prefix: 'shop/'", SHOP_TOKEN);
            node.authenticate(ADMIN_TOKEN);
        }
        fill("snapshot", "WAITERS_PER_LOCK");
        for (NodeProbe member : members) {
            if (level >= 4) {
                member.authenticate(ADMIN_TOKEN);
            }
            assertThat(member.call(ClusterServiceGrpc.getTakeSnapshotMethod(), "")
                            .getTaken())
                    .isTrue();
        }
        fill("log", "LOCKS_PER_SESSION");
        if (level >= 4) {
            addPrincipal("reader", "permission: READ", "test-token-of-the-principal-reader");
            node.call(AccessServiceGrpc.getChangeAccessMethod(), "is_required: true");
        }
        if (level >= 9) {
            node.call(AccessServiceGrpc.getChangeAccessMethod(), "are_ids_bound: true");
        }
    }

    /** Stores each kind of record that the feature level has. */
    private void fill(String part, String limit) throws IOException {
        hold(part + "/plain", "owner {id: 'holder'} owner_label: 'wörker 1' " + DAY);
        assertThat(acquire(part + "/plain", "owner {id: 'waiter'} wait_ms: -1 block_ms: 1 " + DAY)
                        .hasWaiting())
                .isTrue();
        hold(part + "/released", "owner {id: 'former'} " + DAY);
        node.call(LockServiceGrpc.getReleaseMethod(), "name: '%s/released' owner {id: 'former'} %s", part, tag());
        String session = String.format("session_id: '%-16s'", part);
        node.call(SessionServiceGrpc.getOpenSessionMethod(), "%s owner_label: 'job' %s", session, DAY);
        hold(part + "/session", "owner {" + session + "}");
        if (level >= 2) {
            hold(part + "/shared", "owner {id: 'reader-1'} terms {mode: SHARED} " + DAY);
            hold(part + "/shared", "owner {id: 'reader-2'} terms {mode: SHARED} " + DAY);
            hold(part + "/semaphore", "owner {id: 'user'} terms {mode: SEMAPHORE permits: 2 capacity: 5} " + DAY);
            hold(part + "/election", "owner {id: 'leader'} terms {value: 'host-1:80' lock_delay_ms: 5000} " + DAY);
            long token = hold(part + "/revoked", "owner {id: 'slow'} " + DAY);
            node.call(
                    LockServiceGrpc.getRevokeMethod(),
                    "name: '%s/revoked' if_token: %d grace_ms: 80000000 reason: 'deploy' by: 'ops' %s",
                    part,
                    token,
                    tag());
            node.call(
                    LockServiceGrpc.getAcquireAllMethod(),
                    "wants {name: '%s/set-1'} wants {name: '%s/set-2'} owner {id: 'both'} %s %s",
                    part,
                    part,
                    DAY,
                    tag());
            node.call(ClusterServiceGrpc.getSetLimitMethod(), "name: %s most: 77 %s", limit, tag());
        }
        if (level >= 4) {
            for (String write : List.of(
                    "SET shop/%s/string value NX PX 86400000",
                    "INCRBY shop/%s/number 41",
                    "HSET shop/%s/hash field 1",
                    "RPUSH shop/%s/list x y",
                    "ZADD shop/%s/sorted 1.5 member",
                    "SCRIPT LOAD \"" + script(part) + "\"")) {
                assertThat(node.redis(SHOP_TOKEN, write.replace("%s", part))).doesNotStartWith("-");
            }
        }
        if (level >= 8) {
            assertThat(node.redis(SHOP_TOKEN, "SADD shop/" + part + "/set a b")).isEqualTo(":2");
            assertThat(node.redis(ADMIN_TOKEN, 1, "SET shop/" + part + "/string other"))
                    .isEqualTo("+OK");
            for (String gated : List.of("etcd-queue", "etcd-single", "zk-queue", "zk-plain")) {
                hold("shop/" + part + "/" + gated, "owner {id: 'ahead'} " + DAY);
            }
            node.etcd.fill(part);
            node.zooKeeper.fill(part);
        }
        if (level >= 9) {
            hold(part + "/month", "owner {id: 'archive'} ttl_ms: 2592000000");
            node.call(
                    AccessServiceGrpc.getChangeAccessMethod(),
                    "add_expiring_token {name: 'shop' sha256: '%s' expires_wall_time_ms: %d}",
                    TextFormat.escapeBytes(hash("SHA-256", "expiring-token-of-" + part)),
                    Instant.parse("2100-01-01T00:00:00Z").toEpochMilli());
            String share = part.equals("log") ? "STORE_PERCENT_FOR_DATA" : "STORE_PERCENT_PER_PRINCIPAL";
            node.call(ClusterServiceGrpc.getSetLimitMethod(), "name: %s most: 77 %s", share, tag());
        }
        if (level >= 10) {
            hold("shop/" + part + "/awaited", "owner {id: 'ahead'} " + DAY);
            // The script stores what it sees, so a replay with the rules of another level gives other values.
            String script = "redis.call('set', KEYS[2], redis.call('pttl', KEYS[1]))"
                    + " redis.call('append', KEYS[2], ' ' .. redis.pcall('delex', KEYS[2]).err)"
                    + " return redis.call('append', KEYS[2], ' ' .. redis.pcall('set', KEYS[2], 1, 'ifne', 1).err)";
            if (level >= 11) {
                script = "return redis.call('append', KEYS[2], redis.call('pttl', KEYS[1]))";
            }
            String keys = " 2 shop/" + part + "/awaited shop/" + part + "/seen";
            assertThat(node.redis(SHOP_TOKEN, "EVAL \"" + script + "\"" + keys)).startsWith(":");
        }
        if (level >= 12) {
            hold(part + "/of-first", "owner {id: 'first'} transaction_id: %d %s".formatted(transaction(part, 1), DAY));
            hold(
                    part + "/of-second",
                    "owner {id: 'second'} transaction_id: %d %s".formatted(transaction(part, 2), DAY));
            assertThat(acquire(part + "/of-second", waitOf(part, 1)).hasWaiting())
                    .isTrue();
        }
        if (level >= 13) {
            runJob(part + "/good-job", "result: SUCCESS");
            runJob(part + "/bad-job", "result: SUCCESS");
            runJob(part + "/bad-job", "result: EXIT_CODE code: 3");
            node.call(
                    JobServiceGrpc.getReportJobMethod(),
                    "name: '%s/good-job' result: SKIPPED job {host: 'cron@b'} %s",
                    part,
                    tag());
            hold(part + "/running-job", "owner {id: 'run'} job {host: 'cron@a'} " + DAY);
            node.call(
                    JobServiceGrpc.getExpectJobMethod(),
                    "name: '%s/awaited-job' expected_every_ms: 3600000 %s",
                    part,
                    tag());
            addPrincipal("backup-of-" + part, "permission: BACKUP", "backup-token-of-" + part);
            addPrincipal("former-of-" + part, "permission: ADMIN", formerToken(part));
            node.call(AccessServiceGrpc.getChangeAccessMethod(), "delete_principal: 'former-of-%s'", part);
        }
    }

    /** {@return the token of a principal that was deleted in a part} */
    static String formerToken(String part) {
        return "former-token-of-" + part;
    }

    private void runJob(String name, String result) throws IOException {
        String owner = "run-" + requests;
        long token = hold(name, "owner {id: '" + owner + "'} job {host: 'cron@a' expected_every_ms: 86400000} " + DAY);
        node.call(
                JobServiceGrpc.getReportJobMethod(),
                "name: '%s' owner_id: '%s' token: %d %s %s",
                name,
                owner,
                token,
                result,
                tag());
        node.call(LockServiceGrpc.getReleaseMethod(), "name: '%s' owner {id: '%s'} %s", name, owner, tag());
    }

    private static int transaction(String part, int number) {
        return 10 * NodeProbe.PARTS.indexOf(part) + number;
    }

    /** {@return the fields of an acquire with which the first or the second transaction of a part waits} */
    static String waitOf(String part, int number) {
        return "owner {id: 'transaction'} wait_ms: -1 block_ms: 1 transaction_id: %d %s"
                .formatted(transaction(part, number), DAY);
    }

    /** Acquires a lock, and returns its token. */
    long hold(String name, String fields) throws IOException {
        AcquireResponse response = acquire(name, fields);
        assertThat(response.hasGranted()).as(name).isTrue();
        return response.getGranted().getToken();
    }

    private AcquireResponse acquire(String name, String fields) throws IOException {
        return node.call(LockServiceGrpc.getAcquireMethod(), "name: '%s' %s %s", name, fields, tag());
    }

    private String tag() {
        return String.format("tag {id: 'request-%08d'}", ++requests);
    }

    private void addPrincipal(String name, String rule, String token) throws IOException {
        var change = AccessServiceGrpc.getChangeAccessMethod();
        node.call(change, "set_permissions {name: '%s' permissions {%s}}", name, rule);
        node.call(change, "add_token {name: '%s' sha256: '%s'}", name, TextFormat.escapeBytes(hash("SHA-256", token)));
    }

    private static String script(String part) {
        return "return redis.call('hget', KEYS[1], 'field') -- " + part;
    }

    /** {@return the id of the Redis script that is stored in a part} */
    static String scriptId(String part) {
        return HexFormat.of().formatHex(hash("SHA-1", script(part)));
    }

    private static byte[] hash(String algorithm, String text) {
        try {
            return MessageDigest.getInstance(algorithm).digest(text.getBytes(UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
