package io.holdfast.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventBufferTest {
    @Test
    void of_large_events_the_buffer_keeps_only_as_many_as_fit_its_bytes() {
        EventBuffer buffer = new EventBuffer(4_096);
        Event large = new Event.ValueChanged(
                new LockName("leader"), new LeaseOwner.OneShot("A"), "", new FencingToken(1), "x".repeat(4_096));

        for (int index = 1; index <= 1_000; index++) {
            buffer.append(new Position(index, 0), List.of(large));
        }

        EventBuffer.Extent extent = buffer.extent();
        assertThat(extent.next() - extent.first())
                .as("2 MiB of events with 8 KiB")
                .isBetween(240L, 256L);
        assertThat(extent.completeAfter()).isEqualTo(extent.first());
        assertThat(buffer.read(extent.first() - 1, extent.next(), 1)).isNull();
        assertThat(buffer.read(extent.first(), extent.next(), 1_000)).hasSize(buffer.capacity());
    }
}
