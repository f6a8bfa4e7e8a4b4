package io.holdfast.server.backup;

import io.holdfast.server.backup.RestoreEpoch.BadEpochException;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.RestoreGate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives all members the same {@link RestoreEpoch}: the first one takes it from its clock, and the others from that
 * member's cluster id. {@link RestoreGate} explains why no epoch is used twice.
 *
 * @param self the id of the member that is restored
 * @param members the ids of all members
 * @param answers those of the other members that run
 */
public record EpochAgreement(String self, List<String> members, Map<String, RestoreGate.Answer> answers) {
    /** {@return what to do after a restore with a wrong epoch} */
    public static String remedy(List<String> members) {
        return "stop all nodes, set their clocks right, and repeat the restore on all hosts, beginning with "
                + RestoreGate.first(members);
    }

    /**
     * Refuses to restore a member of a cluster that can serve.
     *
     * @param isSelfRunning whether the node of this member runs
     */
    public void requireNoMajority(boolean isSelfRunning) throws BadEpochException {
        List<String> running = Stream.concat(
                        Stream.of(self).filter(_ -> isSelfRunning),
                        answers.entrySet().stream()
                                .filter(it -> it.getValue().isLogOpen())
                                .map(Map.Entry::getKey))
                .sorted()
                .toList();
        if (2 * running.size() > members.size()) {
            throw new BadEpochException(
                    "a majority of the cluster runs (" + String.join(", ", running) + "). ",
                    "A node without data can copy it from them; see docs/operators/recovery.md. To give up their data,"
                            + " first stop all nodes");
        }
    }

    /**
     * {@return the epoch, as a Unix time}
     *
     * @param seed what the id of the new cluster is made from
     */
    public long epoch(BackupManifest backup, byte[] seed, Instant now) throws BadEpochException {
        requireNoMajority(false);
        String first = RestoreGate.first(members);
        if (self.equals(first)) {
            return now.getEpochSecond();
        }
        ClusterId id = Optional.ofNullable(answers.get(first))
                .filter(RestoreGate.Answer::isAtGate)
                .flatMap(RestoreGate.Answer::clusterId)
                .filter(ClusterId::isRestored)
                .orElseThrow(() -> new BadEpochException(
                        first
                                + (answers.containsKey(first)
                                        ? " has not just been restored"
                                        : " does not answer at its Raft port")
                                + ". ",
                        "First restore " + first + " and start it, because its clock decides where the fencing tokens"
                                + " continue. If that host is lost, remove it from the configurations"));
        if (!id.equals(ClusterId.ofRestore(id.index(), seed).withIdentity(id.identity()))) {
            throw new BadEpochException(
                    first + " was restored from another backup, or with other members. ",
                    "Use the same file on all hosts; this one was made at " + backup.createdAt());
        }
        return RestoreEpoch.secondsOf(id.index(), backup.facts().index(), backup.createdAt());
    }
}
