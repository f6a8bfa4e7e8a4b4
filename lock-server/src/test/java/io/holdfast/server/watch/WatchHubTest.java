package io.holdfast.server.watch;

import static io.holdfast.port.NodeMemory.LARGE_BYTES;
import static io.holdfast.port.NodeMemory.SMALL_OUTPUT_BYTES;
import static io.holdfast.server.watch.HubBench.ended;
import static io.holdfast.server.watch.HubBench.opened;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.LockName;
import io.holdfast.port.NodeMemory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WatchHubTest {
    private final HubBench bench = new HubBench();

    @Test
    void a_watcher_receives_only_the_events_that_match_its_name_or_prefix() {
        FakeOutput name = bench.name("a/b");
        FakeOutput prefix = bench.prefix("a/");
        FakeOutput all = bench.prefix("");

        bench.apply(5, ended("a/b"), ended("a/bc"), ended("b"), opened());

        assertThat(name.events()).containsExactly("5.0:a/b-");
        assertThat(prefix.events()).containsExactly("5.0:a/b-", "5.1:a/bc-");
        assertThat(all.events()).containsExactly("5.0:a/b-", "5.1:a/bc-", "5.2:b-", "5.3:session+");
    }

    @Test
    void the_first_message_comes_at_once_and_says_where_the_watch_begins() {
        bench.apply(7, ended("a"));
        FakeOutput now = bench.prefix("");
        assertThat(now.messages).hasSize(1);
        assertThat(now.completeTo()).isEqualTo(7);
        assertThat(now.events()).isEmpty();
    }

    @Test
    void each_message_reports_the_position_up_to_which_all_events_were_sent() {
        FakeOutput watcher = bench.prefix("a");
        bench.apply(3, ended("a"));
        assertThat(watcher.completeTo()).isEqualTo(3);
        bench.apply(9, ended("b"));
        assertThat(watcher.completeTo()).isEqualTo(3);
        bench.apply(12, ended("a"));
        assertThat(watcher.completeTo()).isEqualTo(12);
    }

    @Test
    void an_idle_watcher_receives_progress_messages() {
        FakeOutput watcher = bench.prefix("a");
        bench.apply(9, ended("b"));
        bench.pass(Duration.ofSeconds(4));
        assertThat(watcher.messages).hasSize(1);

        bench.pass(Duration.ofSeconds(1));

        assertThat(watcher.messages).hasSize(2);
        assertThat(watcher.completeTo()).isEqualTo(9);
        bench.pass(Duration.ofSeconds(1));
        assertThat(watcher.messages).hasSize(2);
    }

    @Test
    void a_watcher_can_start_at_any_position_that_is_still_kept_even_within_an_entry() {
        bench.apply(3, ended("a"), ended("a"));
        bench.apply(5, ended("a"), ended("b"), ended("a"));

        assertThat(bench.prefixFrom("a", 3, 0).events()).containsExactly("3.0:a-", "3.1:a-", "5.0:a-", "5.2:a-");
        assertThat(bench.prefixFrom("a", 3, 1).events()).containsExactly("3.1:a-", "5.0:a-", "5.2:a-");
        assertThat(bench.prefixFrom("a", 4, 0).events()).containsExactly("5.0:a-", "5.2:a-");
        assertThat(bench.prefixFrom("a", 5, 1).events()).containsExactly("5.2:a-");
        assertThat(bench.prefixFrom("a", 6, 0).events()).isEmpty();
    }

    @Test
    void a_watch_waits_for_a_future_position() {
        bench.apply(3, ended("a"));
        FakeOutput watcher = bench.prefixFrom("a", 6, 1);
        assertThat(watcher.completeTo()).isEqualTo(5);

        bench.apply(5, ended("a"));
        bench.apply(6, ended("a"), ended("a"));
        bench.apply(7, ended("a"));

        assertThat(watcher.events()).containsExactly("6.1:a-", "7.0:a-");
    }

    @Test
    void a_position_that_is_no_longer_kept_is_refused_with_the_first_available_one() {
        for (int index = 1; index <= 10; index++) {
            bench.apply(index, ended("a"));
        }
        assertThat(bench.prefixFrom("a", 2, 0).end).contains(new WatchEnd.TooOld(3));
        assertThat(bench.prefixFrom("a", 3, 0).events()).hasSize(HubBench.KEPT);
    }

    @Test
    void an_entry_of_which_some_events_are_no_longer_kept_is_too_old_as_a_whole() {
        Event[] many = new Event[HubBench.KEPT - 1];
        java.util.Arrays.fill(many, ended("a"));
        bench.apply(1, many);
        bench.apply(2, ended("a"), ended("a"));

        assertThat(bench.prefixFrom("a", 1, 6).end).contains(new WatchEnd.TooOld(2));
        assertThat(bench.prefixFrom("a", 2, 0).events()).containsExactly("2.0:a-", "2.1:a-");
    }

    @Test
    void a_stalled_watcher_later_receives_its_events_once_and_in_order() {
        FakeOutput slow = new FakeOutput();
        WatchHub.Watch watch = bench.open(new EventFilter.OfPrefix("a"), Optional.empty(), slow);
        FakeOutput quick = bench.prefix("a");
        bench.apply(1, ended("a"));
        slow.room = 0;
        bench.apply(2, ended("a"), ended("b"));
        bench.apply(3, ended("a"));
        assertThat(slow.events()).containsExactly("1.0:a-");

        slow.room = 10;
        watch.ready();
        bench.settle();
        bench.apply(4, ended("a"));

        assertThat(slow.events()).containsExactly("1.0:a-", "2.0:a-", "3.0:a-", "4.0:a-");
        assertThat(quick.events()).isEqualTo(slow.events());
    }

    @Test
    void only_the_watcher_whose_next_event_has_left_the_ring_buffer_is_disconnected() {
        FakeOutput slow = bench.prefix("a");
        FakeOutput quick = bench.prefix("a");
        slow.room = 0;
        for (int index = 1; index <= HubBench.KEPT + 1; index++) {
            bench.apply(index, ended("a"));
        }
        bench.pass(Duration.ofSeconds(1));

        assertThat(slow.end).contains(new WatchEnd.TooSlow(HubBench.KEPT));
        assertThat(slow.events()).isEmpty();
        assertThat(quick.end).isEmpty();
        assertThat(quick.events()).hasSize(HubBench.KEPT + 1);
    }

    @Test
    void a_stalled_watcher_without_pending_messages_is_not_slow() {
        FakeOutput idle = bench.prefix("z");
        idle.room = 0;
        for (int index = 1; index <= 3 * HubBench.KEPT; index++) {
            bench.apply(index, ended("a"));
        }
        bench.pass(Duration.ofSeconds(60));
        assertThat(idle.end).isEmpty();

        idle.room = 1;
        bench.apply(100, ended("z"));
        assertThat(idle.events()).containsExactly("100.0:z-");
    }

    @Test
    void events_and_messages_are_encoded_once_for_all_watchers_of_the_same_events() {
        List<FakeOutput> watchers = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            watchers.add(bench.prefix("a"));
        }
        FakeOutput other = bench.name("a");
        bench.apply(1, ended("a"), ended("a"));

        assertThat(bench.encoder.eventsWritten).isEqualTo(2);
        byte[] shared = watchers.getFirst().messages.getLast();
        assertThat(watchers).allSatisfy(it -> assertThat(it.messages.getLast()).isSameAs(shared));
        assertThat(other.events()).hasSize(2);
    }

    @Test
    void events_without_a_watcher_are_not_encoded() {
        bench.name("b");
        bench.apply(1, ended("a"));
        assertThat(bench.encoder.eventsWritten).isZero();
    }

    @Test
    void events_that_arrive_together_are_sent_together() {
        FakeOutput watcher = bench.prefix("");
        bench.store(1, ended("a"));
        bench.store(2, ended("b"));
        bench.store(4);
        bench.settle();

        assertThat(watcher.messages).hasSize(2);
        assertThat(watcher.events()).containsExactly("1.0:a-", "2.0:b-");
        assertThat(watcher.completeTo()).isEqualTo(4);
    }

    @Test
    void messages_have_a_size_limit_and_an_entry_may_be_split() {
        HubBench large = new HubBench(4_096);
        FakeOutput watcher = large.prefix("");
        Event[] many = new Event[2_000];
        java.util.Arrays.fill(many, ended("n".repeat(200)));
        large.store(1, ended("a"));
        large.apply(2, many);

        assertThat(watcher.events()).hasSize(2_001).doesNotHaveDuplicates();
        assertThat(watcher.messages).allSatisfy(it -> assertThat(it.length).isLessThan(LARGE_BYTES + 64));
        assertThat(watcher.messages.get(1)).asString().startsWith("[1]");
        assertThat(watcher.completeTo()).isEqualTo(2);
    }

    @Test
    void the_unread_events_of_one_connection_stop_at_half_of_the_memory_and_others_get_small_messages() {
        HubBench large = new HubBench(4_096, 4_096);
        NodeMemory port = new NodeMemory(4 << 20);
        NodeMemory.Account crowd = port.open(() -> {});
        List<WatchHub.Watch> watches = new ArrayList<>();
        List<FakeOutput> stuck = new ArrayList<>();
        for (int i = 0; i < 2_100; i++) {
            FakeOutput outlet = new FakeOutput();
            outlet.room = 2; // the greeting, and one more
            outlet.connection = crowd;
            stuck.add(outlet);
            watches.add(large.open(new EventFilter.OfPrefix("a"), Optional.empty(), outlet));
        }
        FakeOutput quick = large.prefix("a");
        quick.connection = port.open(() -> {});
        Event[] many = new Event[200];
        java.util.Arrays.fill(many, ended("a".repeat(500)));
        large.apply(1, many);
        assertThat(stuck.getFirst().messages.getLast().length).isGreaterThan(SMALL_OUTPUT_BYTES + 64);
        assertThat(stuck.getLast().events()).isEmpty();
        assertThat(port.bytes()).isBetween(2L << 20, (2L << 20) + SMALL_OUTPUT_BYTES + 64);
        assertThat(quick.events()).hasSize(200);
        assertThat(quick.messages).allSatisfy(it -> assertThat(it.length).isLessThan(SMALL_OUTPUT_BYTES + 64));

        stuck.forEach(FakeOutput::read);
        watches.getFirst().ready();
        large.settle();
        assertThat(stuck.getLast().events()).hasSize(200);
        large.apply(2, many);
        assertThat(quick.events()).hasSize(400);
        assertThat(quick.messages).anySatisfy(it -> assertThat(it.length).isGreaterThan(SMALL_OUTPUT_BYTES + 64));
    }

    @Test
    void a_watcher_that_leaves_receives_no_more_events_and_frees_its_slot() {
        List<WatchHub.Watch> watches = new ArrayList<>();
        FakeOutput first = new FakeOutput();
        for (int i = 0; i < HubBench.MAX_WATCHERS; i++) {
            watches.add(bench.open(new EventFilter.OfPrefix("a"), Optional.empty(), i == 0 ? first : new FakeOutput()));
        }
        assertThat(bench.hub.watch(
                        new EventFilter.OfPrefix("a"), Optional.empty(), HubBench.PROGRESS, new FakeOutput()))
                .isEmpty();

        watches.getFirst().close();
        bench.apply(1, ended("a"));

        assertThat(first.events()).isEmpty();
        assertThat(bench.hub.watcherCount()).isEqualTo(HubBench.MAX_WATCHERS - 1);
        bench.prefix("a");
    }

    @Test
    void a_jump_to_a_snapshot_ends_all_watches_because_events_were_missed() {
        FakeOutput watcher = bench.prefix("");
        bench.apply(1, ended("a"));
        bench.hub.onReplaced(HubBench.table(50));
        bench.apply(51, ended("a"));

        assertThat(watcher.end).get().isInstanceOf(WatchEnd.Interrupted.class);
        assertThat(watcher.events()).containsExactly("1.0:a-");
        assertThat(bench.prefixFrom("", 50, 0).end).contains(new WatchEnd.TooOld(51));
        assertThat(bench.prefixFrom("", 51, 0).events()).containsExactly("51.0:a-");
    }

    @Test
    void a_node_without_contact_to_the_cluster_ends_its_watches_and_accepts_none() {
        FakeOutput before = bench.prefix("");
        bench.hub.outOfTouch(Optional.of("no leader"));
        bench.settle();
        assertThat(before.end).contains(new WatchEnd.Interrupted("no leader"));
        assertThat(bench.prefix("").end).contains(new WatchEnd.Interrupted("no leader"));

        bench.hub.outOfTouch(Optional.empty());
        FakeOutput after = bench.prefix("");
        bench.apply(1, ended("a"));
        assertThat(after.events()).hasSize(1);
    }

    @Test
    void events_of_other_locks_cause_no_work_for_any_number_of_watchers() {
        HubBench large = new HubBench(64);
        FakeOutput mine = large.watch(new EventFilter.OfName(new LockName("lock/7")), Optional.empty());
        for (int i = 0; i < 90; i++) {
            if (i != 7) {
                large.watch(new EventFilter.OfName(new LockName("lock/" + i)), Optional.empty());
            }
        }
        large.apply(1, ended("lock/7"));
        assertThat(mine.events()).containsExactly("1.0:lock/7-");
        assertThat(large.encoder.eventsWritten).isOne();
    }
}
