package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies log entries without Ratis. */
class LockStateMachineTest {
    private final Recorder recorder = new Recorder();
    private final LockStateMachine machine = new LockStateMachine(recorder, recorder);

    @Test
    void the_same_log_gives_the_same_digest() {
        LockStateMachine other = new LockStateMachine(new Recorder(), recorder);
        for (int i = 1; i <= 50; i++) {
            byte[] bytes = entry(i, acquire("lock-" + i % 7, "owner-" + i % 3));
            for (LockStateMachine each : List.of(machine, other)) {
                each.notifyTermIndexUpdated(3, 2L * i - 1); // lists of members have log indexes, too
                apply(each, 2L * i, bytes);
            }
        }

        assertThat(machine.read(LockTable::digest)).isEqualTo(other.read(LockTable::digest));
        assertThat(machine.getLastAppliedTermIndex()).isEqualTo(TermIndex.valueOf(3, 100));
        assertThat(recorder.indexes()).hasSize(50).isSorted();
    }

    @Test
    void a_damaged_entry_stops_the_node_and_the_message_names_its_index() {
        machine.notifyTermIndexUpdated(3, 3);
        apply(machine, 4, entry(1));
        byte[] damaged = entry(2, acquire("a", "x"));
        damaged[damaged.length - 1] ^= 1;

        assertThatThrownBy(() -> apply(machine, 5, damaged)).hasMessageContaining("entry 5 cannot be applied");

        assertStopped("Log entry 5 cannot be applied: the log entry is damaged: its checksum");
        assertThatThrownBy(() -> apply(machine, 6, entry(3))).hasMessageContaining("an earlier one failed");
        assertThat(machine.getLastAppliedTermIndex().getIndex()).isEqualTo(4);
        assertThat(recorder.indexes()).containsExactly(4L);
    }

    @Test
    void an_entry_of_a_newer_format_stops_the_node() {
        // An entry with format 99, a correct checksum and the body "x".
        machine.notifyTermIndexUpdated(3, 0);
        byte[] newer = HexFormat.of().parseHex("086315fa15f9da1a0178");

        assertThatThrownBy(() -> apply(machine, 1, newer)).hasMessageContaining("entry 1 cannot be applied");

        assertStopped("Log entry 1 cannot be applied: log format 99 is not supported");
    }

    @Test
    void a_bug_of_a_listener_stops_the_node() {
        LockStateMachine buggy = new LockStateMachine(
                new ReplicaListener() {
                    @Override
                    public void onApplied(Entry entry, Applied applied, LockTable table) {
                        throw new UnsupportedOperationException("a bug");
                    }

                    @Override
                    public void onLeaderReady(long term, LockTable table) {}

                    @Override
                    public void onNotLeader() {}
                },
                recorder);

        buggy.notifyTermIndexUpdated(3, 0);
        assertThatThrownBy(() -> apply(buggy, 1, entry(1))).hasMessageContaining("a bug");

        assertStopped("Log entry 1 cannot be applied: java.lang.UnsupportedOperationException: a bug");
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 7, 8})
    void an_entry_that_is_not_the_next_stops_the_node(long index) {
        machine.notifyTermIndexUpdated(3, 4);
        apply(machine, 5, entry(1));

        assertThatThrownBy(() -> apply(machine, index, entry(2))).hasMessageContaining("cannot be applied");

        assertStopped("Log entry " + index + " cannot be applied");
        assertThat(recorder.indexes()).containsExactly(5L);
    }

    @Test
    void an_unexpected_close_is_reported_once() {
        machine.notifyLogFailed(new IOException("No space left on device"), null);
        machine.close();
        machine.close();

        assertStopped("The log cannot be written: No space left on device");
    }

    private void assertStopped(String reason) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() ->
                        assertThat(recorder.fatal).singleElement().asString().startsWith(reason));
    }

    private static byte[] entry(long number, Command... commands) {
        return EntryCodec.encode(new Entry(number, number * 1_000_000, List.of(commands)));
    }

    private static void apply(LockStateMachine to, long index, byte[] bytes) {
        LogEntryProto logged = LogEntryProto.newBuilder()
                .setTerm(3)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(bytes)))
                .build();
        var unused = to.applyTransaction(TransactionContext.newBuilder()
                        .setServerRole(RaftPeerRole.FOLLOWER)
                        .setStateMachine(to)
                        .setLogEntry(logged)
                        .build())
                .join();
    }
}
