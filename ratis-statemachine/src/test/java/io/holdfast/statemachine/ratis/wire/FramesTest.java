package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.flow.RequestSize;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class FramesTest {
    private static final RaftNettyServerRequestProto LARGE = RaftNettyServerRequestProto.newBuilder()
            .setAppendEntriesRequest(AppendEntriesRequestProto.newBuilder()
                    .addEntries(LogEntryProto.newBuilder()
                            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                    .setLogData(ByteString.copyFrom(new byte[Frames.LARGE])))))
            .build();

    private final List<Boolean> reports = new ArrayList<>();

    @Test
    void a_large_request_asks_for_progress_notes_in_a_field_that_ratis_ignores() throws IOException {
        RaftNettyServerRequestProto received = readSlowly(Frames.ofRequest(LARGE));

        assertThat(reports).containsExactly(true, true);
        AppendEntriesRequestProto append = received.getAppendEntriesRequest();
        assertThat(append.getEntriesList())
                .isEqualTo(LARGE.getAppendEntriesRequest().getEntriesList());
        assertThat(append.getUnknownFields().asMap()).containsOnlyKeys(1005);
    }

    @Test
    void a_leader_of_an_older_version_gets_no_notes() throws IOException {
        assertThat(readSlowly(Frames.of(LARGE))).isEqualTo(LARGE);
        assertThat(reports).containsExactly(false, false);
    }

    private RaftNettyServerRequestProto readSlowly(byte[] frame) throws IOException {
        ByteArrayInputStream slow = new ByteArrayInputStream(frame) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                long end = System.nanoTime() + (length > Integer.BYTES ? RequestSize.SLOW_ARRIVAL.toNanos() : 0);
                while (System.nanoTime() - end < 0) {
                    LockSupport.parkNanos(end - System.nanoTime());
                }
                return super.read(into, offset, Math.min(length, 3_000));
            }
        };
        return RaftNettyServerRequestProto.parseFrom(
                Frames.read(new DataInputStream(slow), Frames.LONGEST, reports::add));
    }
}
