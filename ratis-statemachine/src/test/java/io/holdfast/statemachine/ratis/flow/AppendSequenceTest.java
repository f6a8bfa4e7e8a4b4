package io.holdfast.statemachine.ratis.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.ratis.flow.AppendSequence.PieceReply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendSequenceTest {
    private final List<String> learned = new ArrayList<>();
    private long next;
    private final AppendSequence<String> sequence = new AppendSequence<>(new AppendSequence.Follower() {
        @Override
        public void continueAt(long index) {
            next = index;
        }

        @Override
        public void confirm(long index) {
            learned.add("has " + index);
        }

        @Override
        public void resumeAt(long firstIndex, long wantedIndex) {
            learned.add("wants " + wantedIndex + " instead of " + firstIndex);
        }

        @Override
        public void installed(long index) {
            learned.add("installed " + index);
        }
    });

    private void begin(long first, long last) {
        sequence.begin(first + " to " + last, first, last, 100);
    }

    /** The follower accepts a heartbeat, and three requests follow. */
    private void sendThree() {
        sequence.beginHeartbeat("heartbeat");
        sequence.accepted();
        begin(5, 9);
        begin(10, 10);
        begin(11, 12);
    }

    @Test
    void the_first_request_is_under_way_alone() {
        begin(5, 9);

        assertThatThrownBy(() -> begin(10, 12)).hasMessageContaining("must answer earlier requests");
        assertThat(learned).isEmpty();
    }

    @Test
    void each_reply_confirms_only_the_entries_of_the_oldest_request() {
        sendThree();
        sequence.beginHeartbeat("heartbeat");
        assertThat(next).isEqualTo(13);
        assertThat(sequence.withEntries()).isEqualTo(3);

        sequence.accepted();
        sequence.accepted();

        assertThat(learned).containsExactly("has 9", "has 10");
        assertThat(sequence.oldest()).isEqualTo("11 to 12");
    }

    @Test
    void the_requests_under_way_are_limited_by_their_number_and_their_size() {
        sendThree();
        for (int i = 3; i < AppendSequence.MAX_REQUESTS; i++) {
            sequence.beginHeartbeat("heartbeat");
        }
        assertThat(sequence.hasRoom()).isFalse();
        sequence.accepted();
        sequence.begin("large", 13, 13, AppendSequence.MAX_BYTES);
        sequence.accepted();

        assertThat(sequence.hasRoom()).isFalse();
    }

    @Test
    void after_a_lost_connection_the_entries_are_repeated_unchanged_and_one_request_at_a_time() {
        sendThree();
        sequence.beginHeartbeat("heartbeat");
        sequence.interrupted();
        assertThat(sequence.repeat()).isEqualTo("5 to 9");
        sequence.interrupted();

        for (String request : List.of("5 to 9", "10 to 10", "11 to 12")) {
            assertThat(sequence.hasRoom()).isFalse();
            assertThat(sequence.repeat()).isEqualTo(request);
            assertThat(sequence.mustRepeat()).isFalse();
            sequence.accepted();
        }

        assertThat(sequence.hasRoom()).isTrue();
        assertThat(next).isEqualTo(13);
    }

    /** A new request could begin with the same entry as one on which the follower still works. */
    @Test
    void after_a_refusal_nothing_is_sent_until_all_requests_are_answered() {
        sendThree();

        sequence.inconsistent(2);
        sequence.accepted();

        assertThat(learned).containsExactly("wants 2 instead of 5", "has 10");
        assertThat(sequence.hasRoom()).isFalse();
        sequence.accepted();
        assertThat(sequence.hasRoom()).isTrue();
    }

    @Test
    void a_request_that_found_the_follower_busy_is_repeated_after_the_later_ones_are_answered() {
        sendThree();

        sequence.busy();
        sequence.inconsistent(5);
        assertThat(sequence.mustRepeat()).isFalse();
        sequence.busy();

        assertThat(sequence.repeat()).isEqualTo("5 to 9");
        sequence.accepted();
        assertThat(sequence.repeat()).isEqualTo("11 to 12");
    }

    @Test
    void the_entries_of_a_rejected_request_get_a_new_one() {
        begin(5, 9);

        sequence.rejected();

        assertThat(learned).isEmpty();
        assertThat(next).isEqualTo(5);
        assertThat(sequence.hasRoom()).isTrue();
        assertThatThrownBy(sequence::accepted).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void a_snapshot_is_installed_after_its_last_piece() {
        assertThat(sequence.pieceAnswered(PieceReply.STORED, false, 100)).isFalse();
        assertThat(learned).isEmpty();

        assertThat(sequence.pieceAnswered(PieceReply.STORED, true, 100)).isTrue();
        assertThat(learned).containsExactly("installed 100");
    }

    @Test
    void a_snapshot_that_the_follower_does_not_need_counts_as_installed() {
        assertThat(sequence.pieceAnswered(PieceReply.NOT_NEEDED, false, 100)).isTrue();
        assertThat(learned).containsExactly("installed 100");
    }
}
