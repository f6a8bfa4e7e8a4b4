package io.holdfast.jepsen.neighbour;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Records when events happen, in order to count those that have overtaken a request. Thread safe. */
final class EventTimes {
    private final Queue<Long> nanoTimes = new ConcurrentLinkedQueue<>();

    /** The time from a request to its answer, in terms of {@link System#nanoTime()}. */
    record Interval(long fromNanos, long untilNanos) {}

    /** Records an event at the present time. */
    void add() {
        nanoTimes.add(System.nanoTime());
    }

    int count() {
        return nanoTimes.size();
    }

    int countIn(Interval interval) {
        return (int) nanoTimes.stream()
                .filter(time -> time - interval.fromNanos > 0 && interval.untilNanos - time > 0)
                .count();
    }
}
