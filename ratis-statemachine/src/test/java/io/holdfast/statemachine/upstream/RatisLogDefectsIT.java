package io.holdfast.statemachine.upstream;

import static org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult.INCONSISTENCY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Executors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Shows defects of unchanged Ratis in the log and the other files of the follower n3. {@code reproduce.md} in this
 * folder describes each. A test passes while its defect exists; the comment "Defect" marks the wrong result.
 */
@Execution(ExecutionMode.CONCURRENT) // each server needs a second to stop
@Tag("extended") // CI has RatisAssumptionsIT and RatisVersionTest
class RatisLogDefectsIT extends RatisFixture {
    /** The file has a header of 8 bytes. Each record has a length, the entry and a checksum of 4 bytes. */
    private static final int END_OF_FIRST_RECORD = 8 + 1 + FIRST.getSerializedSize() + 4;

    @Test
    void report_11_one_of_two_concurrent_requests_fails() throws Exception {
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(group.settings, false);
        startFollower();
        // Without a previous entry, a request does not need the lock of the log until it appends.
        var request = heartbeat("n1", "n3", 1).addEntries(FIRST).addEntries(command(1, 1, "a"));
        var copy = request.clone();

        try (var threads = Executors.newCachedThreadPool();
                var _ = ((RaftLogBase) log()).writeLock()) {
            var one = threads.submit(() -> answer(request));
            var other = threads.submit(() -> answer(copy));

            await().alias(REPAIRED).until(() -> one.isDone() || other.isDone()); // Defect: both must wait.
            var failed = one.isDone() ? one : other;
            assertThat(failed.exceptionNow()).hasStackTraceContaining("Already running a method");
        }
    }

    @Test
    void report_12_an_entry_that_is_only_in_memory_is_committed_during_a_truncation() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST, command(1, 1, "never committed")));
        LogEntryProto replacement = command(2, 1, "only in memory");
        group.stateMachine("n3").stallDisk();
        var replacing = send(request("n2", 2, FIRST, replacement));
        await().until(() -> log().contains(TermIndex.valueOf(replacement)));

        answer(request("n2", 2, replacement).setLeaderCommit(1));

        assertThat(log().getFlushIndex()).as(REPAIRED).isEqualTo(1); // Defect: the disk has only entry 0.
        assertThat(log().getLastCommittedIndex()).as(REPAIRED).isEqualTo(1);
        assertThat(replacing).isNotDone();
    }

    @Test
    void report_19_a_repeated_entry_is_not_confirmed_once_it_is_committed() throws Exception {
        startFollower();
        LogEntryProto entry = command(1, 1, "a");
        answer(request("n1", 1, FIRST, entry)); // The leader does not receive this reply.
        var heartbeat = request("n1", 1, entry).setLeaderCommit(1);
        answer(heartbeat);

        var reply = answer(request("n1", 1, FIRST, entry).setLeaderCommit(1));

        // Defect: neither reply confirms entry 1. GrpcLogAppender needs a SUCCESS with a match index for that.
        assertThat(reply.getResult()).as(REPAIRED).isEqualTo(INCONSISTENCY);
        assertThat(reply.getNextIndex()).isEqualTo(2);
        assertThat(answer(heartbeat).getMatchIndex()).as(REPAIRED).isEqualTo(RaftLog.INVALID_LOG_INDEX);
    }

    @Test
    void report_30_a_segment_is_unreadable_after_an_interrupted_truncation() throws Exception {
        Path segment = startFollowerWithClosedSegment();
        group.stop("n3");
        // A truncation at entry 1 deletes the later segment, shortens this one, and would then rename it to log_0-0.
        Files.delete(segment.resolveSibling("log_inprogress_2"));
        Files.write(segment, Arrays.copyOf(Files.readAllBytes(segment), END_OF_FIRST_RECORD));
        // Otherwise the defect shows only after the segment has left the cache.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(group.settings, 0);

        group.start("n3");

        assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(FIRST));
        // Defect: the file keeps its old name, but Ratis looks for the new one.
        assertThatThrownBy(() -> log().get(0), REPAIRED).hasStackTraceContaining("log_0-0");
    }

    @Test
    void report_31_a_failed_truncation_is_reported_as_done() throws Exception {
        Path segment = startFollowerWithClosedSegment();
        Files.delete(segment);
        Files.createDirectory(segment);

        var truncation = log().truncate(1);

        assertThat(truncation).as(REPAIRED).succeedsWithin(Duration.ofSeconds(30)); // Defect
        assertThat(segment.resolveSibling("log_0-0")).doesNotExist();
        assertThat(log().getFlushIndex()).isEqualTo(2);
    }

    @Test
    void report_33_a_failed_write_replaces_the_saved_configuration_by_an_empty_file() throws Exception {
        startFollower();
        answer(request("n1", 1, FIRST).setLeaderCommit(0));
        await().until(() -> info("n3").getLastAppliedIndex() == 0);
        Path saved = group.files("n3").resolve("raft-meta.conf");
        assertThat(saved).isNotEmptyFile();
        var storage = (RaftStorageImpl) group.division("n3").getRaftStorage();

        // Takes the place of a full disk: the write fails after Ratis has created the temporary file.
        assertThatThrownBy(() -> storage.writeRaftConfiguration(null)).isInstanceOf(NullPointerException.class);

        assertThat(saved).as(REPAIRED).isEmptyFile(); // Defect
    }

    @Test
    void report_35_a_partly_written_last_record_prevents_the_start() throws Exception {
        startFollower();
        Path segment = group.files("n3").resolve("log_inprogress_0");
        answer(request("n1", 1, FIRST, command(1, 1, "a".repeat(2000))));
        group.stop("n3");
        // The same file remains if the power fails before the sync, and the second sector has not reached the disk.
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, 512, 1024, (byte) 0);
        Files.write(segment, bytes);

        assertThatThrownBy(() -> group.start("n3"), REPAIRED).hasStackTraceContaining("Log entry corrupted"); // Defect
    }

    @Test
    void report_36_a_follower_continues_in_a_term_that_it_could_not_store() throws Exception {
        startFollower();
        Files.createDirectory(group.files("n3").resolve("raft-meta.tmp"));

        assertThatThrownBy(() -> answer(request("n2", 2, FIRST))).hasStackTraceContaining("raft-meta.tmp");

        assertThat(group.files("n3").resolve("raft-meta")).content().contains("term=1");
        assertThat(info("n3").getCurrentTerm()).as(REPAIRED).isEqualTo(2); // Defect
        assertThat(info("n3").isAlive()).as(REPAIRED).isTrue();
    }

    @Test
    void report_36_a_server_that_could_not_store_its_term_stays_a_candidate_without_an_election() throws Exception {
        startFollower();
        Files.createDirectory(group.files("n3").resolve("raft-meta.tmp"));

        assertThatThrownBy(() -> startElection("n3", "n1", TermIndex.valueOf(FIRST)), REPAIRED)
                .hasStackTraceContaining("Failed to initialize election");

        // Defect: only a follower has an election timeout, so this server does not try again.
        assertThat(info("n3").isCandidate()).as(REPAIRED).isTrue();
        assertThat(info("n3").isAlive()).as(REPAIRED).isTrue();
    }

    /** Starts n3 with the entries 0 and 1 in the returned file, and entry 2 in the open segment. */
    private Path startFollowerWithClosedSegment() throws Exception {
        startFollower();
        // Each term starts a new segment.
        answer(request("n2", 2, FIRST, command(1, 1, "a"), command(2, 2, "b")));
        return group.files("n3").resolve("log_0-1");
    }
}
