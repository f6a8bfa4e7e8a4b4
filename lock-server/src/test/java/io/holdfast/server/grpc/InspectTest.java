package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.v1.Ended;
import io.holdfast.v1.GetHistoryRequest;
import io.holdfast.v1.GetHistoryResponse;
import io.holdfast.v1.GetPastHoldersRequest;
import io.holdfast.v1.GetPastHoldersResponse;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.GetSessionResponse;
import io.holdfast.v1.GetWaitRequest;
import io.holdfast.v1.GetWaitResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.InspectServiceGrpc.InspectServiceBlockingStub;
import io.holdfast.v1.ListSessionsRequest;
import io.holdfast.v1.ListSessionsResponse;
import io.holdfast.v1.ListTopLocksRequest;
import io.holdfast.v1.ListTopLocksResponse;
import io.holdfast.v1.Lock;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.PastHold;
import io.holdfast.v1.Session;
import io.holdfast.v1.TopLock;
import io.holdfast.v1.WatchEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the requests that inspect locks and sessions, with a real lock table. */
class InspectTest {
    private final TestPort port = TestPort.leading();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void a_waiter_gets_its_position_and_the_owners_ahead_of_it() {
        hold("a", "A");
        for (String waiter : List.of("W1", "W2", "W3")) {
            var unused = port.locks()
                    .acquire(Requests.acquire("a", waiter).setWaitMs(-1).build());
        }

        GetWaitResponse wait = inspect()
                .getWait(GetWaitRequest.newBuilder()
                        .setName("a")
                        .setOwner(Requests.owner("W3"))
                        .setMaxAhead(1)
                        .build());

        assertThat(wait.getPlace()).isEqualTo(3);
        assertThat(wait.getWaiter().getOwner().getId()).isEqualTo("W3");
        assertThat(wait.getAheadList()).extracting(it -> it.getOwner().getId()).containsExactly("W1");
        assertThat(wait.getLock().getHolders(0).getOwner().getId()).isEqualTo("A");
        GetWaitResponse none = inspect()
                .getWait(GetWaitRequest.newBuilder()
                        .setName("a")
                        .setOwner(Requests.owner("A"))
                        .build());
        assertThat(none.hasWaiter()).isFalse();
        assertThat(none.getHeader().getNodeId()).isEqualTo("n1");
    }

    @Test
    void a_waiter_for_a_set_gets_the_other_locks_of_the_set() {
        hold("a", "A");
        var unused = port.locks()
                .acquireAll(Requests.acquireAll("W", "a", "b").setWaitMs(-1).build());

        assertThat(inspect()
                        .getWait(GetWaitRequest.newBuilder()
                                .setName("a")
                                .setOwner(Requests.owner("W"))
                                .build())
                        .getOthersList())
                .containsExactly("b");
    }

    @Test
    @Tag("slow")
    void the_top_locks_are_those_with_most_waiters_the_longest_hold_and_most_expiries() {
        long minute = 60_000_000_000L;
        for (int i = 1; i <= 3; i++) {
            hold("often", "O" + i);
            port.store.passTo(i * minute);
        }
        hold("old", "A");
        port.store.passTo(3 * minute + 1);
        hold("busy", "B");
        var unused =
                port.locks().acquire(Requests.acquire("busy", "W").setWaitMs(-1).build());
        for (int i = 0; i < 2_100; i++) { // more than are read at once
            hold("many/" + i, "M" + i);
        }

        assertThat(top(ListTopLocksRequest.Ranking.WAITERS).getLocksList())
                .extracting(it -> it.getLock().getName())
                .containsExactly("busy");
        assertThat(top(ListTopLocksRequest.Ranking.HELD_LONGEST).getLocks(0).getLock())
                .extracting(Lock::getName, Lock::getHolderCount)
                .containsExactly("old", 1);
        ListTopLocksResponse expired = top(ListTopLocksRequest.Ranking.EXPIRIES);
        assertThat(expired.getLocksList())
                .extracting(it -> it.getLock().getName(), TopLock::getExpiries)
                .containsExactly(org.assertj.core.groups.Tuple.tuple("often", 3));
        assertThat(expired.getFirstIndex()).isPositive();
    }

    @Test
    void a_lock_that_the_last_log_entry_granted_is_among_the_longest_held() {
        hold("new", "A");

        assertThat(top(ListTopLocksRequest.Ranking.HELD_LONGEST).getLocksList())
                .extracting(it -> it.getLock().getName())
                .containsExactly("new");
        assertThat(top(ListTopLocksRequest.Ranking.WAITERS).getLocksList()).isEmpty();
    }

    @Test
    void the_markers_of_periods_are_neither_long_holds_nor_expiries() {
        hold("report@1d@2027-01-03T00:00", "A");
        hold("user@example.com", "A");
        port.store.passTo(60_000_000_000L);
        for (int i = 0; i <= 100; i++) { // more than a ranking has
            hold("job" + i + "@90s@2027-01-04T00:01:30Z", "A");
        }
        port.store.passTo(60_000_000_001L);
        hold("hung", "B");

        assertThat(top(ListTopLocksRequest.Ranking.HELD_LONGEST).getLocksList())
                .extracting(it -> it.getLock().getName())
                .containsExactly("hung");
        assertThat(top(ListTopLocksRequest.Ranking.EXPIRIES).getLocksList())
                .extracting(it -> it.getLock().getName())
                .containsExactly("user@example.com");
    }

    private ListTopLocksResponse top(ListTopLocksRequest.Ranking by) {
        return inspect().listTopLocks(ListTopLocksRequest.newBuilder().setBy(by).build());
    }

    @Test
    void past_holders_are_reported_by_log_index_and_by_time() {
        port.store.passTo(1_000_000_000);
        Hold hold = hold("a", "A");
        port.store.passTo(3_000_000_000L);
        assertThat(port.locks().release(Requests.release("a", "A").build()).hasReleased())
                .isTrue();
        port.store.passTo(4_000_000_000L);

        PastHold past =
                past(it -> it.setLogIndex(hold.getLogIndex())).getKnown().getHolds(0);
        assertThat(past.getOwner().getId()).isEqualTo("A");
        assertThat(past.getToken()).isEqualTo(hold.getToken());
        assertThat(past.getEnding().getHow()).isEqualTo(Ended.How.RELEASED);
        assertThat(past.getEnding().getLeaseTime()).isEqualTo(3_000_000_000L);
        assertThat(past(it -> it.setLeaseTime(2_000_000_000L)).getKnown().getHoldsList())
                .containsExactly(past);
        assertThat(past(it -> it.setAgoMs(2_000)).getKnown().getHoldsList()).containsExactly(past);
        assertThat(past(it -> it.setAgoMs(0)).getKnown().getHoldsList()).isEmpty();
        assertThat(past(it -> it.setLogIndex(9_999)).hasNotYet()).isTrue();
    }

    @Test
    void past_holders_are_reported_by_wall_time_although_lease_time_was_stopped() {
        port.store.passToWallTime(1_000_000);
        hold("a", "A");
        port.store.passToWallTime(1_018_000);
        var unused = port.locks().release(Requests.release("a", "A").build());
        port.store.passToWallTime(1_058_000);

        GetPastHoldersResponse then = past(it -> it.setWallTimeMs(1_012_000));
        PastHold past = then.getKnown().getHolds(0);
        assertThat(past.getOwner().getId()).isEqualTo("A");
        assertThat(past.getGrantedWallTimeMs()).isEqualTo(1_000_000);
        assertThat(past.getEnding().getWallTimeMs()).isEqualTo(1_018_000);
        assertThat(then.getWallTimeMs()).isEqualTo(1_058_000);
        assertThat(past(it -> it.setAgoMs(46_000))).isEqualTo(then);
        assertThat(past(it -> it.setAgoMs(10_000)).getKnown().getHoldsList()).isEmpty();
        assertThat(past(it -> it.setWallTimeMs(999_999)).getTooOld().getFirstWallTimeMs())
                .isEqualTo(1_000_000);
        assertThat(past(it -> it.setWallTimeMs(1_058_001)).hasNotYet()).isTrue();
        assertThat(inspect()
                        .getHistory(GetHistoryRequest.newBuilder().setName("a").build())
                        .getEventsList())
                .extracting(WatchEvent::getWallTimeMs)
                .containsExactly(1_000_000L, 1_018_000L);
    }

    @Test
    void holders_at_a_wall_time_that_occurred_twice_are_marked_as_ambiguous() {
        port.store.passToWallTime(1_000_000);
        hold("a", "A");
        port.store.passToWallTime(1_090_000);
        hold("other", "A");
        port.store.passToWallTime(1_020_000); // the next leader's clock is slow
        var unused = port.locks().release(Requests.release("a", "A").build());
        port.store.passToWallTime(1_100_000);

        assertThat(past(it -> it.setWallTimeMs(1_050_000)).getKnown().getIsAmbiguous())
                .isTrue();
        assertThat(past(it -> it.setWallTimeMs(1_010_000)).getKnown().getIsAmbiguous())
                .isFalse();
    }

    private GetPastHoldersResponse past(UnaryOperator<GetPastHoldersRequest.Builder> moment) {
        return inspect()
                .getPastHolders(moment.apply(GetPastHoldersRequest.newBuilder().setName("a"))
                        .build());
    }

    @Test
    void the_latest_events_of_a_lock_are_returned_oldest_first() {
        Hold hold = hold("a", "A");
        hold("other", "B");
        var unused = port.locks().release(Requests.release("a", "A").build());

        GetHistoryResponse history =
                inspect().getHistory(GetHistoryRequest.newBuilder().setName("a").build());

        assertThat(history.getEventsList())
                .extracting(WatchEvent::getKind)
                .containsExactly(WatchEvent.Kind.ACQUIRED, WatchEvent.Kind.RELEASED);
        assertThat(history.getEvents(0).getLogIndex()).isEqualTo(hold.getLogIndex());
        assertThat(history.getEvents(1).getToken()).isEqualTo(hold.getToken());
        assertThat(inspect()
                        .getHistory(GetHistoryRequest.newBuilder()
                                .setName("a")
                                .setMaxEvents(1)
                                .build())
                        .getEventsList())
                .containsExactly(history.getEvents(1));
        BadInputTest.assertRefused(
                () -> inspect()
                        .getHistory(GetHistoryRequest.newBuilder()
                                .setName("a")
                                .setMaxEvents(1_001)
                                .build()),
                "max_events",
                "max_events is 1001; it must be 0 to 1000");
    }

    @Test
    void sessions_are_listed_page_by_page_each_once() {
        List<ByteString> opened = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            opened.add(open());
        }
        List<ByteString> seen = new ArrayList<>();
        ByteString page = ByteString.EMPTY;
        int pages = 0;
        do {
            ListSessionsResponse response = port.sessions()
                    .listSessions(ListSessionsRequest.newBuilder()
                            .setPageSize(2)
                            .setPage(page)
                            .build());
            response.getSessionsList().stream().map(Session::getSessionId).forEach(seen::add);
            page = response.getNextPage();
            pages++;
        } while (!page.isEmpty());

        assertThat(seen).containsExactlyInAnyOrderElementsOf(opened);
        assertThat(pages).isEqualTo(3);
    }

    @Test
    void a_session_is_shown_with_what_it_holds_and_waits_for() {
        ByteString id = open();
        hold("b", "B");
        for (String name : List.of("a", "b")) {
            var unused = port.locks()
                    .acquire(Requests.acquire(name, "")
                            .setOwner(Requests.session(id))
                            .setTtlMs(0)
                            .setWaitMs(60_000)
                            .build());
        }

        GetSessionResponse shown = port.sessions()
                .getSession(GetSessionRequest.newBuilder().setSessionId(id).build());

        assertThat(shown.getHoldsList()).extracting(Hold::getName).containsExactly("a");
        assertThat(shown.getWaitsList()).containsExactly("b");
    }

    @Test
    void an_invalid_request_is_refused_by_field() {
        BadInputTest.assertRefused(
                () -> past(it -> it.clearMoment()), "moment", "moment is missing; it must be a log_index");
        BadInputTest.assertRefused(() -> past(it -> it.setLogIndex(0)), "log_index", "log_index is 0; it must be 1 to");
        BadInputTest.assertRefused(() -> past(it -> it.setLeaseTime(-1)), "lease_time", "lease_time is -1 ns");
        BadInputTest.assertRefused(() -> past(it -> it.setAgoMs(-1)), "ago_ms", "ago_ms is -1 ms");
        BadInputTest.assertRefused(() -> past(it -> it.setWallTimeMs(0)), "wall_time_ms", "wall_time_ms is 0 ms");
        BadInputTest.assertRefused(() -> past(it -> it.setName("").setAgoMs(1)), "name", "name is empty");
        BadInputTest.assertRefused(
                () -> inspect().getWait(GetWaitRequest.newBuilder().setName("a").build()), "owner", "owner is missing");
        BadInputTest.assertRefused(
                () -> inspect()
                        .getWait(GetWaitRequest.newBuilder()
                                .setName("a")
                                .setOwner(Requests.owner("A"))
                                .setMaxAhead(-1)
                                .build()),
                "max_ahead",
                "max_ahead is -1; it must be 0 to 10000");
        BadInputTest.assertRefused(
                () -> port.sessions()
                        .listSessions(ListSessionsRequest.newBuilder()
                                .setPage(ByteString.copyFromUtf8("x"))
                                .build()),
                "page",
                "page is 1 bytes; it must be next_page of the previous page");
        BadInputTest.assertRefused(
                () -> port.sessions()
                        .listSessions(ListSessionsRequest.newBuilder()
                                .setPageSize(1_001)
                                .build()),
                "page_size",
                "page_size is 1001; it must be 0 to 1000");
    }

    private InspectServiceBlockingStub inspect() {
        return InspectServiceGrpc.newBlockingStub(port.channel);
    }

    private ByteString open() {
        ByteString id = Requests.id();
        var unused = port.sessions()
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(id)
                        .setTtlMs(60_000)
                        .build());
        return id;
    }

    private Hold hold(String name, String owner) {
        Hold hold = port.locks()
                .acquire(Requests.acquire(name, owner).setTtlMs(60_000).build())
                .getGranted();
        assertThat(hold.getToken()).isPositive();
        return hold;
    }
}
