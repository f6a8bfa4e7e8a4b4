package io.holdfast.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FanoutTest {
    private static final int CAPACITY = 64;

    private final EventBuffer buffer = new EventBuffer(CAPACITY);
    private long index;

    @Test
    void a_watch_whose_first_event_is_dropped_while_it_starts_is_too_old() {
        append(CAPACITY);
        FakeOutput output = new FakeOutput();
        // The first message is sent between the check of the start and the search for it.
        output.afterSend = () -> append(1);

        new Fanout(buffer, new TextEncoder(), () -> 0)
                .begin(new Watcher(new EventFilter.OfPrefix(""), Optional.of(new EventPosition(1, 0)), 1, output));

        assertThat(output.events()).isEmpty();
        assertThat(output.end).contains(new WatchEnd.TooOld(2));
    }

    private void append(int count) {
        Event event =
                new Event.ValueChanged(new LockName("a"), new LeaseOwner.OneShot("A"), "", new FencingToken(1), "");
        for (int i = 0; i < count; i++) {
            buffer.append(new Position(++index, 0), List.of(event));
        }
    }
}
