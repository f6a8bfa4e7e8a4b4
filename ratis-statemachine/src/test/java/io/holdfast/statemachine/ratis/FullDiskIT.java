package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.command.Command;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.MetaSeal;
import io.holdfast.support.server.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three nodes, one of which has a full disk. */
@Tag("faults")
class FullDiskIT {
    private static final String SMALL = "n3";

    @TempDir
    Path folder;

    private SmallDisk disk;
    private Replicas replicas;
    private int names;

    @BeforeEach
    void startThree() throws Exception {
        // If the log of a leader fails, threads of Ratis end with exceptions.
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
        disk = new SmallDisk(folder.resolve(SMALL));
        assumeThatCode(() -> disk.mount(9))
                .as("needs the right to mount a file system")
                .doesNotThrowAnyException();
        replicas = Replicas.start(folder, 3);
        replicas.lead("n1"); // a leader with such a small disk transfers leadership at the first check
        awaitSavedTerm();
    }

    @AfterEach
    void stop() throws Exception {
        Awaitility.reset();
        if (replicas != null) {
            replicas.close();
        }
        if (disk != null) {
            disk.close();
        }
    }

    @Test
    void a_follower_with_a_full_disk_stops_and_catches_up_after_a_restart_with_free_space() throws Exception {
        disk.fill();
        Replica small = replicas.get(SMALL);

        writeUntilFatal(small);

        assertThat(small.recorder().fatal)
                .singleElement()
                .asString()
                .contains("The log in " + GroupFolder.of(replicas.config(SMALL)).current())
                .endsWith("cannot be written: No space left on device");
        replicas.stop(small);
        replicas.commit(large());
        disk.free();
        startAgain();
        replicas.agreement();
    }

    @Test
    void a_transfer_avoids_a_member_with_a_small_disk_whatever_its_priority() {
        replicas.get(SMALL).node().poll();
        RaftNode leader = replicas.get("n1").node();
        leader.usePriorities(id -> id.equals(SMALL) ? 1 : 0);

        // The first transfer can come before the heartbeat that tells about the disk.
        await().atMost(PATIENCE).until(() -> {
            replicas.lead("n1");
            return leader.transferLeadership(PATIENCE).isDone()
                    && replicas.leader().id().equals("n2");
        });
    }

    @Test
    void a_follower_with_a_full_disk_confirms_no_entries() throws Exception {
        disk.fill();
        writeUntilFatal(replicas.get(SMALL));
        Replica leader = replicas.leader();
        // The others continue, and the leader sends the entries again.
        for (int i = 0; i < 5; i++) {
            replicas.commit(large());
        }
        replicas.stop(replicas.get(leader.id().equals("n1") ? "n2" : "n1"));

        CompletableFuture<Boolean> alone = leader.node().append(replicas.entry(acquire("a", "x")));

        await().during(Duration.ofSeconds(2)).atMost(PATIENCE).until(() -> !alone.isDone());
        replicas.stop(replicas.get(SMALL));
        await().atMost(PATIENCE).until(() -> !leader.recorder().leads());
        assertThat(isCommitted(alone)).isFalse();
        assertThat(leader.tokenOf("a")).isEmpty();
    }

    @Test
    void a_leader_with_a_full_disk_confirms_no_entries_and_is_replaced() throws Exception {
        replicas.lead(SMALL);
        disk.fill();
        Replica small = replicas.get(SMALL);
        AtomicReference<CompletableFuture<Boolean>> last = new AtomicReference<>();
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            last.set(small.node().append(replicas.entry(large())));
            await().atMost(PATIENCE).until(last.get()::isDone);
            return !small.recorder().fatal.isEmpty();
        });

        assertThat(isCommitted(last.get())).isFalse();
        assertThat(small.recorder().fatal).singleElement().asString().endsWith("No space left on device");
        await().atMost(PATIENCE).until(() -> !small.recorder().leads());
        replicas.stop(small);
        replicas.commit(acquire("a", "x"));
        disk.free();
        startAgain();
        replicas.agreement();
    }

    @Test
    void a_leader_transfers_its_role_before_its_disk_is_full() throws Exception {
        replicas.lead(SMALL);
        replicas.get(SMALL).node().poll();

        assertThat(replicas.get(SMALL).node().disk().isLow()).isTrue();
        assertThat(replicas.get(SMALL).node().disk().usableBytes()).isLessThan(9 << 20);
        await().atMost(PATIENCE).until(() -> !replicas.leader().id().equals(SMALL));
        replicas.commit(acquire("a", "x"));
        replicas.get("n1").node().poll();
        assertThat(replicas.get("n1").node().disk().isBad()).isFalse();
    }

    /** Calls poll() like the timer of a node, until term and members are saved. */
    private void awaitSavedTerm() {
        Replica small = replicas.get(SMALL);
        await().atMost(PATIENCE).until(() -> {
            small.node().poll();
            return MetaSeal.read(GroupFolder.of(replicas.config(SMALL)).root())
                    .filter(it -> it.configuration().isPresent())
                    .isPresent();
        });
    }

    /** Repeats the start, because Ratis can still be stopping. */
    private void startAgain() {
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> replicas.start(SMALL).id().equals(SMALL));
    }

    /** Also returns false if the result is unknown. */
    private static boolean isCommitted(CompletableFuture<Boolean> fate) throws Exception {
        return fate.handle((committed, e) -> committed != null && committed)
                .get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void writeUntilFatal(Replica small) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            replicas.commit(large());
            return !small.recorder().fatal.isEmpty();
        });
    }

    /** {@return commands of about 50 KiB} */
    private Command[] large() {
        return IntStream.range(0, 100)
                .mapToObj(i -> acquire("l".repeat(200) + names++, "x".repeat(250)))
                .toArray(Command[]::new);
    }
}
