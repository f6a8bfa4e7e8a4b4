package io.holdfast.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the ring with a list of the same events. */
class EventRingTest {
    private static final int EVENTS = 5_000;

    /** "š" has the same lower byte as "a". */
    private static final List<String> ALPHABETS = List.of("a", "ab/", "aÿé~", "aš", "a🔒");

    private final Random random = new Random(25);

    @ParameterizedTest
    @ValueSource(ints = {1, 16, 256, 300, 1_024})
    void the_ring_and_its_copies_return_the_latest_events(int capacity) {
        EventRing ring = new EventRing(capacity);
        List<LoggedEvent> all = new ArrayList<>();
        for (int ordinal = 1; ordinal <= EVENTS; ordinal++) {
            all.add(new LoggedEvent(ordinal, 1 + random.nextInt(99), random.nextInt(99), random.nextInt(99), event()));
            ring.put(all.getLast());

            // The oldest one shows whether the newest has written beyond its slot.
            LoggedEvent oldest = all.get(Math.max(0, ordinal - capacity));
            assertThat(ring.get(oldest.ordinal())).isEqualTo(oldest);
            assertThat(ring.get(ordinal)).isEqualTo(all.getLast());
        }

        for (int count : List.of(capacity, 1 + capacity / 3)) {
            EventRing copy = ring.copy(EVENTS - count + 1, EVENTS);
            EventRing larger = ring.resized(EVENTS - count + 1, EVENTS, capacity + 7);

            assertThat(all.subList(EVENTS - count, EVENTS)).allSatisfy(it -> {
                assertThat(copy.get(it.ordinal())).isEqualTo(it);
                assertThat(larger.get(it.ordinal())).isEqualTo(it);
            });
        }
    }

    @Test
    void a_copy_does_not_change_with_the_ring() {
        EventRing ring = new EventRing(1);
        LoggedEvent first = new LoggedEvent(1, 1, 0, 0, event());
        ring.put(first);

        EventRing copy = ring.copy(1, 1);
        ring.put(new LoggedEvent(2, 2, 0, 0, event()));

        assertThat(copy.get(1)).isEqualTo(first);
    }

    @Test
    void an_event_belongs_only_to_its_own_lock() {
        EventRing ring = new EventRing(1);
        for (int i = 0; i < EVENTS; i++) {
            Event event = event();
            ring.put(new LoggedEvent(1, 1, 0, 0, event));
            String own = event.lock().map(LockName::value).orElse("a");

            for (String name : List.of(own, own + "a", own.replace('a', 'š'), own.replace('b', 'a'), text())) {
                assertThat(ring.isOf(new LockName(name), 1))
                        .as("%s of %s", event, name)
                        .isEqualTo(event.lock().equals(Optional.of(new LockName(name))));
            }
        }
    }

    @Test
    void the_events_of_a_usual_lock_need_no_objects() {
        LockName name = new LockName("n".repeat(56));
        LeaseOwner owner = new LeaseOwner.OneShot("0".repeat(36));
        FencingToken token = new FencingToken(Long.MAX_VALUE);

        for (Event event : List.of(
                new Event.Acquired(name, owner, "label", token, HoldMode.EXCLUSIVE, ""),
                new Event.HoldEnded(name, owner, "label", token, EndReason.RELEASED))) {
            assertThat(PackedEvent.pack(event, new long[PackedEvent.LENGTH], 0)).contains("label");
        }
    }

    private Event event() {
        LockName name = new LockName(text());
        SessionId session = new SessionId(random.nextLong(), random.nextLong());
        LeaseOwner owner = random.nextBoolean() ? new LeaseOwner.OneShot(text()) : new LeaseOwner.OfSession(session);
        String label = any(List.of("", "worker"));
        FencingToken token = new FencingToken(random.nextLong(1, Long.MAX_VALUE));
        HoldMode mode = any(List.of(HoldMode.EXCLUSIVE, HoldMode.SHARED, new HoldMode.Permits(1, 2)));
        return any(List.of(
                new Event.Acquired(name, owner, label, token, HoldMode.EXCLUSIVE, ""),
                new Event.Acquired(name, owner, label, token, mode, any(List.of("", "value"))),
                new Event.HoldEnded(name, owner, label, token, any(List.of(EndReason.values()))),
                new Event.Queued(name, owner, label, mode),
                new Event.SessionOpened(session, label)));
    }

    private String text() {
        int[] alphabet = any(ALPHABETS).codePoints().toArray();
        int longest = alphabet.length == 2 ? 60 : 100; // an owner has at most 256 bytes
        StringBuilder text = new StringBuilder();
        random.ints(1 + random.nextInt(longest), 0, alphabet.length).forEach(i -> text.appendCodePoint(alphabet[i]));
        return text.toString();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
