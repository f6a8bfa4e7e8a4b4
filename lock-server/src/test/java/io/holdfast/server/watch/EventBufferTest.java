package io.holdfast.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Events that come from a snapshot, because this node has not applied their entries itself. */
class EventBufferTest {
    private final HubBench bench = new HubBench(64);
    private final LockTable table = new LockTable(Limits.DEFAULT);

    @Test
    void a_starting_node_provides_the_events_of_its_checkpoint() {
        raise();
        bench.open(table, 5, 2, false);
        bench.open(table, 9, 1, false);
        bench.hub.onReplaced(table);
        bench.settle();

        assertThat(bench.prefixFrom("", 2, 0).events()).containsExactly("5.0:session+", "5.1:session+", "9.0:session+");
        assertThat(bench.prefixFrom("", 5, 1).events()).containsExactly("5.1:session+", "9.0:session+");
        assertThat(bench.prefixFrom("", 1, 0).end)
                .as("a position before the first stored event is too old")
                .contains(new WatchEnd.TooOld(2));
        bench.open(table, 12, 1, true);
        assertThat(bench.prefixFrom("", 9, 0).events()).containsExactly("9.0:session+", "12.0:session+");
    }

    @Test
    void watchers_do_not_notice_a_jump_to_a_checkpoint_that_contains_the_missed_events() {
        raise();
        bench.hub.onReplaced(table);
        FakeOutput watcher = bench.prefix("");
        bench.open(table, 5, 1, true);
        bench.open(table, 6, 2, false);
        bench.open(table, 9, 1, false);
        bench.hub.onReplaced(table);
        bench.settle();
        bench.open(table, 10, 1, true);

        assertThat(watcher.end).isEmpty();
        assertThat(watcher.events())
                .containsExactly("5.0:session+", "6.0:session+", "6.1:session+", "9.0:session+", "10.0:session+");
        assertThat(watcher.completeTo()).isEqualTo(10);
    }

    private void raise() {
        table.apply(new Position(1, 0), List.of(new Command.RaiseFeatureLevel(2)));
    }
}
