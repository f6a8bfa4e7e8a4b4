package io.holdfast.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grpc.Status;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.BackupResponse;
import io.holdfast.v1.ErrorReason;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Operations of administrators, also when responses get lost or nodes refuse. */
class ClusterAdminTest {
    private static final int UNAVAILABLE = Status.Code.UNAVAILABLE.value();
    private static final int ALREADY_EXISTS = Status.Code.ALREADY_EXISTS.value();
    private static final int NOT_FOUND = Status.Code.NOT_FOUND.value();
    private static final Duration CATCH_UP = Duration.ofSeconds(5);
    private static final MemberInfo N4 = new MemberInfo("n4", "n4:1", "n4:2");

    private final FakeClock clock = new FakeClock();
    private final FakeMembers nodes =
            new FakeMembers().node("n1", 40).node("n2", 42).node("n3", 41);
    private final HoldfastClient client = FakeCluster.client(nodes, clock);
    private final ClusterAdmin admin = client.admin();
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void the_leader_lists_the_members() throws Exception {
        Members members = admin.members();

        assertThat(members.members()).extracting(MemberInfo::id).containsExactly("n1", "n2", "n3");
        assertThat(members.leader()).contains("n1");
        assertThat(members.term()).isEqualTo(3);
    }

    @Test
    void a_member_that_an_earlier_attempt_added_is_reported_as_added() throws Exception {
        nodes.failures.add(FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, ""));
        nodes.failures.add(FakeCluster.error(ALREADY_EXISTS, ErrorReason.ALREADY_MEMBER, ""));
        // The member is added during the request, not before.
        List<MemberInfo> now = whileAsked("add n4", () -> admin.addMember(N4, CATCH_UP), () -> nodes.node("n4", 0));

        assertThat(now).contains(N4);
        assertThat(nodes.asked).hasSize(2).allMatch(it -> it.endsWith("add n4 5000"));
    }

    @Test
    void a_member_that_already_existed_is_refused() {
        nodes.failures.add(FakeCluster.error(ALREADY_EXISTS, ErrorReason.ALREADY_MEMBER, ""));

        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.addMember(new MemberInfo("n3", "n3:1", "n3:2"), CATCH_UP))
                .satisfies(it -> assertThat(it.reason()).isEqualTo("ALREADY_MEMBER"));
    }

    @Test
    void another_member_with_the_same_id_is_not_reported_as_added() {
        nodes.failures.add(FakeCluster.error(ALREADY_EXISTS, ErrorReason.ALREADY_MEMBER, ""));

        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.addMember(new MemberInfo("n3", "elsewhere:1", "n3:2"), CATCH_UP));
    }

    @Test
    void a_member_that_an_earlier_attempt_removed_is_reported_as_removed() throws Exception {
        nodes.failures.add(FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, ""));
        nodes.failures.add(FakeCluster.error(NOT_FOUND, ErrorReason.NO_SUCH_MEMBER, ""));

        List<MemberInfo> now = whileAsked("remove n3", () -> admin.removeMember("n3"), () -> nodes.members.remove(2));

        assertThat(now).extracting(MemberInfo::id).containsExactly("n1", "n2");
    }

    @Test
    void a_node_that_is_not_a_member_cannot_be_removed() {
        nodes.failures.add(FakeCluster.error(NOT_FOUND, ErrorReason.NO_SUCH_MEMBER, ""));

        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.removeMember("n9"))
                .satisfies(it -> assertThat(it.reason()).isEqualTo("NO_SUCH_MEMBER"));
    }

    @Test
    void a_repeated_transfer_contains_the_first_leader() throws Exception {
        nodes.failures.add(FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, ""));

        assertThat(admin.transferLeadership(Optional.of("n2"))).isEqualTo("n2");

        assertThat(nodes.asked).hasSize(2).allMatch(it -> it.endsWith("transfer to n2 if n1"));
    }

    @Test
    void a_snapshot_is_taken_by_the_node_that_is_named() throws Exception {
        assertThat(admin.takeSnapshot("n3").index()).isEqualTo(42);

        assertThat(nodes.asked).containsExactly("n3: snapshot");
    }

    @Test
    void an_unknown_node_is_refused_at_once() {
        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.takeSnapshot("n9"))
                .withMessage("no member has the id n9");
    }

    @Test
    void a_snapshot_that_fails_because_of_the_disk_is_not_taken_by_another_node() {
        nodes.failures.add(FakeCluster.error(UNAVAILABLE, ErrorReason.DISK_UNUSABLE, ""));

        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.takeSnapshot("n2"))
                .satisfies(it -> assertThat(it.reason()).isEqualTo("DISK_UNUSABLE"));
        assertThat(nodes.asked).containsExactly("n2: snapshot");
    }

    @Test
    void a_backup_comes_from_the_follower_with_the_highest_index() throws Exception {
        BackupInfo backup = admin.backup(Optional.empty(), file, (bytes, of) -> {});

        assertThat(nodes.asked).containsExactly("n2: backup");
        assertThat(file).hasToString("locks");
        assertThat(backup.index()).isEqualTo(42);
        assertThat(backup.bytes()).isEqualTo(5);
        assertThat(backup.sha256()).startsWith("e4b3e9a6").hasSize(64);
    }

    @Test
    void a_backup_names_the_cause_if_no_node_answers() {
        try (HoldfastClient lonely = HoldfastClient.builder()
                .endpoints(List.of(FakeMembers.DEAD))
                .ports(new ClientPorts(
                        clock, RenewalScheduler.thread(), new FakeMembers(), ClientBuilder.daemonThreads("calls")))
                .build()) {
            assertThatExceptionOfType(HoldfastException.Unavailable.class)
                    .isThrownBy(() -> lonely.admin().backup(Optional.empty(), file, (bytes, of) -> {}))
                    .withMessageMatching("no node answered within \\d+ ms \\(.*:1: no answer: .+\\); see: .*");
        }
    }

    @Test
    void a_backup_without_its_end_is_refused() {
        nodes.backup.remove(3);

        assertNotWhole("the node ended the call too early");
    }

    @Test
    void a_backup_with_a_missing_part_is_refused() {
        nodes.backup.remove(2);

        assertNotWhole("some bytes are missing or changed");
    }

    @Test
    void a_backup_with_a_changed_byte_is_refused() {
        nodes.backup.set(2, FakeMembers.data("ckz"));

        assertNotWhole("some bytes are missing or changed");
    }

    @Test
    void a_backup_that_starts_with_something_else_is_refused() {
        nodes.backup.set(0, BackupResponse.getDefaultInstance());

        assertNotWhole("the node sent something that is not a backup");
    }

    @Test
    void a_node_that_cannot_make_a_backup_says_so() {
        nodes.failures.add(FakeCluster.error(UNAVAILABLE, ErrorReason.DISK_UNUSABLE, "disk"));

        assertThatExceptionOfType(HoldfastException.OperationRefused.class)
                .isThrownBy(() -> admin.backup(Optional.of("n1"), file, (bytes, of) -> {}))
                .withMessage("disk is wrong");
    }

    @Test
    void a_full_disk_of_the_client_is_reported_as_an_io_exception() {
        OutputStream full = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("no space left on device");
            }
        };

        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> admin.backup(Optional.empty(), full, (bytes, of) -> {}))
                .withMessage("no space left on device");
    }

    private void assertNotWhole(String why) {
        assertThatExceptionOfType(HoldfastException.Unavailable.class)
                .isThrownBy(() -> admin.backup(Optional.empty(), file, (bytes, of) -> {}))
                .withMessage("the backup from n2:1 is incomplete: " + why + "; try again");
        assertThat(file.toString(UTF_8).length()).isLessThanOrEqualTo(5);
    }

    /** A call of the client. */
    private interface Asking<T> {
        T call() throws InterruptedException;
    }

    /** Runs a call, and does something else when a node has received it. */
    private <T> T whileAsked(String what, Asking<T> asking, Runnable then) throws InterruptedException {
        nodes.onAsked = noted -> {
            if (noted.contains(what) && nodes.asked.size() == 1) {
                then.run();
            }
        };
        return asking.call();
    }
}
