package io.holdfast.server.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.server.backup.GivenUpLeases;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.RestoredState;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.Hold;
import io.holdfast.v1.LockServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Starts today's node from the data folders and backups that released versions have written, in each log format. */
class ReleasedDataIT {
    @TempDir
    Path folder;

    // Not a parameterized class, because Surefire does not count the tests of such a class.
    static Stream<Arguments> releases() {
        return Stream.of(
                arguments("cea73ef", 1),
                arguments("cea73ef", 2),
                arguments("569ade5", 3),
                arguments("569ade5", 4),
                arguments("a6bbe697", 8),
                arguments("dac917ba", 9),
                arguments("3b8c5cdb", 10),
                arguments("da7de071", 11),
                arguments("ab62a393", 12),
                arguments("83765af6", 13));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void the_data_folder_of_a_killed_node_opens_completely(String release, int level) throws Exception {
        try (StoredData data = new StoredData(release, level)) {
            DataArchive.unpack(data.files.resolve("data.zip"), folder.resolve("data"));

            data.assertOpensCompletely(data.config(), true);
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void a_backup_is_restored_completely(String release, int level) throws Exception {
        try (StoredData data = new StoredData(release, level)) {
            ServerConfig config = data.config();
            assertThat(BackupRestorer.verify(data.files.resolve("backup.zip"))
                            .facts()
                            .featureLevel())
                    .isEqualTo(level);
            RestoredState state = new RestoredState(config, RestoredState.Access.ACCEPTED, new GivenUpLeases());
            var _ = new BackupRestorer(data.files.resolve("backup.zip"), config, state, List.of(), Instant.now()).run();

            data.assertOpensCompletely(config, level < ReplayLevels.NO_WAITERS_FROM_BACKUP);
        }
    }

    /** The files of one release and format, and the checks of a node that has opened them. */
    private final class StoredData implements AutoCloseable {
        private final int level;
        private final Path files;
        private final NodeProbe probe;

        StoredData(String release, int level) {
            this.level = level;
            this.files = Path.of("src", "test", "resources", "released", release + "-format-" + level);
            this.probe = new NodeProbe(level);
        }

        @Override
        public void close() {
            probe.close();
        }

        private ServerConfig config() throws Exception {
            return ConfigFile.load(Files.writeString(folder.resolve("n1.yaml"), probe.configuration()));
        }

        private void assertOpensCompletely(ServerConfig config, boolean keepsWaiters) throws Exception {
            List<String> written = Files.readAllLines(files.resolve("content.txt"));
            if (!keepsWaiters) {
                written = withoutWaiters(written);
            }
            probe.zooKeeper.useSessionsOf(written);
            if (level >= ReplayLevels.ETCD && level < ReplayLevels.LEASED_KEYS_ARE_LOCKS) {
                // Level 9 gives gates new values.
                written = written.stream()
                        .filter(line -> !line.startsWith("gate of "))
                        .toList();
            }
            try (Node node = Node.start(config, reason -> {})) {
                if (level >= 4) {
                    assertPermissionsApply();
                }
                assertThat(probe.missing(written)).isEmpty();
                await("the newest feature level")
                        .atMost(NodeProbe.TIMEOUT)
                        .until(() -> probe.call(ClusterServiceGrpc.getGetNodeStatusMethod(), "")
                                        .getFeatureLevel()
                                == FeatureLevel.NEWEST);
                probe.call(ClusterServiceGrpc.getTakeSnapshotMethod(), "");
            }
            try (Node node = Node.start(config, reason -> {})) {
                assertThat(probe.missing(written))
                        .as("after a restart from today's snapshot")
                        .isEmpty();
                if (level >= 12 && keepsWaiters) {
                    assertTransactionsAreKnown();
                }
                assertNextHoldersGetNewTokens(written, keepsWaiters);
                if (level >= ReplayLevels.ETCD) {
                    probe.etcd.renewLeases();
                    assertThat(probe.call(LockServiceGrpc.getListLocksMethod(), "prefix: '%s'", EtcdProbe.LEASED_KEYS)
                                    .getLocksList())
                            .as("keys with a lease are locks")
                            .hasSameSizeAs(NodeProbe.PARTS);
                }
            }
        }

        /** Leaves out the queues of gRPC clients. Those of etcd and ZooKeeper stay after a restore. */
        private static List<String> withoutWaiters(List<String> written) {
            List<String> queues = written.stream()
                    .filter(line -> line.matches(".*\\.waiters\\[0]\\.owner\\.id = (waiter|transaction)"))
                    .map(line -> line.substring(0, line.indexOf(".waiters")) + ".waiter")
                    .toList();
            return written.stream()
                    .filter(line -> queues.stream().noneMatch(line::startsWith))
                    .toList();
        }

        private void assertTransactionsAreKnown() throws IOException {
            for (String part : NodeProbe.PARTS) {
                AcquireResponse response = probe.call(
                        LockServiceGrpc.getAcquireMethod(),
                        "name: '%s/of-first' %s tag {id: 'circle-%-9s'}",
                        part,
                        ReleasedDataWriter.waitOf(part, 2),
                        part);
                assertThat(response.getNotGranted().getReason().name()).isEqualTo("DEADLOCK");
            }
        }

        private void assertPermissionsApply() throws IOException {
            probe.logOut();
            assertThatThrownBy(() -> probe.call(LockServiceGrpc.getListLocksMethod(), ""))
                    .hasMessageContaining("UNAUTHENTICATED");
            assertThat(probe.redis(NodeProbe.SHOP_TOKEN, "SET other x")).startsWith("-NOPERM");
            if (level >= 13) {
                for (String part : NodeProbe.PARTS) {
                    probe.authenticate(ReleasedDataWriter.formerToken(part));
                    assertThatThrownBy(() -> probe.call(LockServiceGrpc.getListLocksMethod(), ""))
                            .hasMessageContaining("UNAUTHENTICATED");
                }
            }
            probe.authenticate(NodeProbe.ADMIN_TOKEN);
        }

        private void assertNextHoldersGetNewTokens(List<String> written, boolean hasWaiters) throws IOException {
            long greatest = written.stream()
                    .filter(line -> line.contains(".token = ") || line.startsWith("HOLDFAST.TOKEN"))
                    .mapToLong(line -> Long.parseLong(line.replaceFirst(".*\\D", "")))
                    .max()
                    .orElseThrow();
            for (String part : NodeProbe.PARTS) {
                probe.call(
                        LockServiceGrpc.getReleaseMethod(),
                        "name: '%s/plain' owner {id: 'holder'} tag {id: '%-16s'}",
                        part,
                        part);
                if (!hasWaiters) {
                    probe.call(
                            LockServiceGrpc.getAcquireMethod(),
                            "name: '%s/plain' owner {id: 'next'} ttl_ms: 60000 tag {id: 'next-%-11s'}",
                            part,
                            part);
                }
                Hold next = probe.call(LockServiceGrpc.getGetLockMethod(), "name: '%s/plain'", part)
                        .getLock()
                        .getHolders(0);
                assertThat(next.getOwner().getId()).isEqualTo(hasWaiters ? "waiter" : "next");
                assertThat(next.getToken()).isGreaterThan(greatest);
            }
        }
    }
}
