package io.holdfast.statemachine.ratis.folder;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetaLagIT {
    @TempDir
    Path root;

    private long nanos = 7;

    @Test
    void a_term_that_is_not_written_for_seconds_is_reported() {
        MetaLag lag = new MetaLag(new GroupFolder(root), () -> nanos);

        assertThat(lag.poll(5, 5)).isNotPresent();
        assertThat(lag.poll(6, 5)).isEmpty();
        nanos += 2_999_999_999L;
        assertThat(lag.poll(7, 5)).isEmpty();
        nanos += 1;
        assertThat(lag.poll(8, 5).orElseThrow())
                .isEqualTo("The term cannot be written to " + new GroupFolder(root).meta()
                        + ". The log messages of Raft contain the cause");
        assertThat(lag.poll(8, 8)).isEmpty();
        nanos += 10_000_000_000L;
        assertThat(lag.poll(9, 8)).isEmpty();
    }

    @Test
    void a_slow_disk_is_not_a_failure() throws IOException {
        GroupFolder folder = new GroupFolder(root);
        Files.createDirectories(folder.current());
        MetaLag lag = new MetaLag(folder, () -> nanos);
        Path draft = Files.createFile(folder.meta().resolveSibling("raft-meta.tmp"));

        assertThat(lag.poll(6, 5)).isEmpty();
        nanos += 30_000_000_000L;
        assertThat(lag.poll(6, 5)).isEmpty();
        Files.delete(draft);
        assertThat(lag.poll(6, 5)).isEmpty();
        nanos += 3_000_000_000L;
        assertThat(lag.poll(6, 5)).isPresent();
    }

    /** Each new leader writes the members into its first entry. */
    @Test
    void a_node_that_cannot_write_its_members_stops() throws IOException {
        try (Replicas replicas = Replicas.start(root, 3)) {
            Replica leader = replicas.leader();
            replicas.commit(Replicas.acquire("lock", "owner"));
            replicas.agreement();
            Replica failing = replicas.followers().get(0);
            Path members = GroupFolder.of(replicas.config(failing.id())).configuration();
            Files.createDirectory(members.resolveSibling("raft-meta.conf.tmp"));
            assertThat(leader.node()
                            .transferLeadership(replicas.followers().get(1).id(), PATIENCE)
                            .isDone())
                    .isTrue();

            await().atMost(PATIENCE).until(() -> !failing.recorder().fatal.isEmpty());

            assertThat(failing.recorder().fatal).singleElement().asString().contains("Ratis has closed the log");
        }
    }

    /** Ratis only logs this failure and never becomes a candidate again. */
    @Test
    void a_node_that_cannot_write_its_term_stops() throws IOException {
        try (Replicas replicas = Replicas.start(root, 3)) {
            Replica leader = replicas.leader();
            replicas.commit(Replicas.acquire("lock", "owner"));
            replicas.agreement(); // now all three have their folders
            Replica failing = replicas.followers().get(0);
            Replica successor = replicas.followers().get(1);
            Path meta = GroupFolder.of(replicas.config(failing.id())).meta();
            Files.createDirectory(
                    meta.resolveSibling("raft-meta.tmp")); // prevents Ratis from creating its temporary file
            assertThat(leader.node()
                            .transferLeadership(successor.id(), PATIENCE)
                            .isDone())
                    .isTrue();

            await().atMost(PATIENCE).until(() -> {
                failing.node().poll();
                return !failing.recorder().fatal.isEmpty();
            });

            assertThat(failing.recorder().fatal).singleElement().asString().contains("cannot be written to " + meta);
        }
    }
}
