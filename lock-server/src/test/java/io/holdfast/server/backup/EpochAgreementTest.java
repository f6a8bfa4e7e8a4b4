package io.holdfast.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.RestoreGate.Answer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class EpochAgreementTest {
    private static final Instant MADE = Instant.ofEpochSecond(1_800_000_000);
    private static final Instant FIRST_RESTORE = MADE.plusSeconds(100);
    private static final List<String> MEMBERS = List.of("n10", "n2", "n3");
    private static final byte[] SEED = {1};
    private static final BackupManifest BACKUP = new BackupManifest(
            "1", new BackupManifest.Facts("prod", 1, 50, 0, 0, 13, ""), MADE, List.of(), Optional.empty());

    private static Answer restored(byte[] seed, boolean isLogOpen) throws BadEpochException {
        long ahead = RestoreEpoch.choose(OptionalLong.empty(), 50, MADE, FIRST_RESTORE)
                .indexesAhead();
        return new Answer(Optional.of(ClusterId.ofRestore(50 + ahead, seed)), isLogOpen, !isLogOpen);
    }

    private static long epochOf(String self, Map<String, Answer> answers) throws BadEpochException {
        return new EpochAgreement(self, MEMBERS, answers).epoch(BACKUP, SEED, MADE.plusSeconds(5_000));
    }

    @Test
    void a_later_host_takes_the_epoch_of_the_first() throws BadEpochException {
        assertThat(epochOf("n10", Map.of("n2", restored(SEED, false)))).isEqualTo(FIRST_RESTORE.getEpochSecond());
    }

    @Test
    void the_first_host_never_takes_an_earlier_epoch() throws BadEpochException {
        assertThat(epochOf("n2", Map.of("n3", restored(SEED, false)))).isEqualTo(MADE.getEpochSecond() + 5_000);
    }

    @Test
    void the_epoch_of_a_cluster_that_has_begun_is_not_used_again() {
        assertThatThrownBy(() -> epochOf("n3", Map.of("n2", restored(SEED, true))))
                .hasMessageContaining("n2 has not just been restored");
        assertThatThrownBy(() -> epochOf("n3", Map.of("n10", restored(SEED, false))))
                .hasMessageContaining("n2 does not answer");
    }

    @Test
    void a_first_member_that_rejoins_a_restored_cluster_does_not_pass_on_its_epoch() throws BadEpochException {
        Answer rejoining = new Answer(restored(SEED, false).clusterId(), false, false);

        assertThatThrownBy(() -> epochOf("n3", Map.of("n2", rejoining)))
                .hasMessageContaining("n2 has not just been restored");
    }

    @Test
    void another_backup_is_refused() {
        assertThatThrownBy(() -> epochOf("n3", Map.of("n2", restored(new byte[] {2}, false))))
                .hasMessageContaining("n2 was restored from another backup");
    }

    @Test
    void a_cluster_with_a_majority_is_not_restored() throws BadEpochException {
        Answer serving = restored(SEED, true);
        EpochAgreement withOneOther = new EpochAgreement("n2", MEMBERS, Map.of("n3", serving));

        withOneOther.requireNoMajority(false);
        assertThatThrownBy(() -> withOneOther.requireNoMajority(true)).hasMessageContaining("runs (n2, n3)");
        assertThatThrownBy(() -> epochOf("n2", Map.of("n3", serving, "n10", serving)))
                .hasMessageContaining("a majority of the cluster runs");
    }
}
