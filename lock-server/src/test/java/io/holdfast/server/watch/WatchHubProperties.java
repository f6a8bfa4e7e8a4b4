package io.holdfast.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * For any sequence of events, and of watchers that start, stall, resume and leave: each watcher receives its events
 * once, in order and without a gap, or is disconnected.
 */
class WatchHubProperties {
    private static final List<String> NAMES = List.of("a", "a/b", "a/b/c", "ab", "b");
    private static final List<EventFilter> FILTERS = List.of(
            new EventFilter.OfPrefix(""),
            new EventFilter.OfPrefix("a"),
            new EventFilter.OfPrefix("a/"),
            new EventFilter.OfPrefix("a/b/"),
            new EventFilter.OfName(new LockName("a")),
            new EventFilter.OfName(new LockName("b")));

    private record Guest(EventFilter filter, EventPosition start, FakeOutput outlet, WatchHub.Watch watch) {}

    @Property(tries = 300)
    void each_watcher_receives_its_events_once_and_in_order(@ForAll long seed) {
        Random random = new Random(seed);
        HubBench bench = new HubBench(32);
        List<PositionedEvent> told = new ArrayList<>();
        List<Guest> guests = new ArrayList<>();
        long index = 0;
        for (int step = 0; step < 200; step++) {
            switch (random.nextInt(6)) {
                case 0 -> guests.add(guest(bench, random, index));
                case 1 -> stallOrResume(guests, random);
                case 2 -> bench.settle();
                default -> {
                    index += 1 + random.nextInt(3);
                    store(bench, index, told, random);
                }
            }
        }
        guests.forEach(guest -> {
            guest.outlet.room = Integer.MAX_VALUE;
            guest.watch.ready();
        });
        bench.settle();

        for (Guest guest : guests) {
            List<String> expected = told.stream()
                    .filter(it -> it.position().compareTo(guest.start) >= 0 && guest.filter.shows(it.event()))
                    .map(it -> it.position().logIndex() + "." + it.position().number())
                    .toList();
            List<String> seen = guest.outlet.events().stream()
                    .map(it -> it.substring(0, it.indexOf(':')))
                    .toList();
            if (guest.outlet.end.isEmpty()) {
                assertThat(seen).isEqualTo(expected);
                assertThat(guest.outlet.completeTo()).isLessThanOrEqualTo(Math.max(index, guest.start.logIndex() - 1));
            } else {
                assertThat(seen).isEqualTo(expected.subList(0, seen.size()));
            }
        }
    }

    private static Guest guest(HubBench bench, Random random, long index) {
        bench.settle();
        EventFilter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        Optional<EventPosition> start = random.nextBoolean()
                ? Optional.empty()
                : Optional.of(new EventPosition(Math.max(1, index - 5 + random.nextInt(8)), random.nextInt(3)));
        FakeOutput outlet = new FakeOutput();
        WatchHub.Watch watch = bench.open(filter, start, outlet);
        return new Guest(filter, start.orElse(new EventPosition(index + 1, 0)), outlet, watch);
    }

    private static void stallOrResume(List<Guest> guests, Random random) {
        if (!guests.isEmpty()) {
            Guest guest = guests.get(random.nextInt(guests.size()));
            guest.outlet.room = random.nextInt(3);
            if (guest.outlet.room > 0) {
                guest.watch.ready();
            }
        }
    }

    private static void store(HubBench bench, long index, List<PositionedEvent> told, Random random) {
        Event[] events = new Event[random.nextInt(4)];
        for (int i = 0; i < events.length; i++) {
            events[i] = random.nextInt(5) == 0
                    ? HubBench.opened()
                    : HubBench.ended(NAMES.get(random.nextInt(NAMES.size())));
            told.add(new PositionedEvent(0, index, i, 0, 0, events[i]));
        }
        bench.store(index, events);
    }
}
