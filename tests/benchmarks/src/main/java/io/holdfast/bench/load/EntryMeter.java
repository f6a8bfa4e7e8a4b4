package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;
import java.util.Map;

/** Counts the log entries of a lock service, if it tells their number. */
final class EntryMeter {
    private final LockSystem system;
    private final long before;
    private final long began;

    /** Starts the measurement. */
    EntryMeter(LockSystem system) {
        this.system = system;
        this.before = entries();
        this.began = System.nanoTime();
    }

    private long entries() {
        return system instanceof LockSystem.Replicated log ? log.entries() : 0;
    }

    /** Adds the entries for each lock that was acquired and released in an interval, and the inverse. */
    void addTo(Map<String, Double> figures, LoadInterval interval) {
        long entries = entries() - before;
        long pairs = interval.latencies().getTotalCount();
        if (entries > 0 && pairs > 0) {
            // The load continues while the entries are read, so compare rates and not counts.
            double perPair = entries / ((System.nanoTime() - began) / 1e9) / (pairs / interval.seconds());
            figures.put("entriesPerPair", perPair);
            figures.put("pairsPerEntry", 1 / perPair);
        }
    }
}
