package io.holdfast.jepsen.longrun;

import java.util.Collections;
import java.util.List;

/**
 * Decides whether the use of a resource levels off. It compares the last third of a run with the middle third, because
 * caches and histories fill during the first. It uses medians, because the log grows and shrinks between snapshots.
 *
 * @param node the id of the node
 * @param resource what was measured
 * @param samples at equal intervals; at least three
 */
public record Trend(String node, NodeResource resource, List<Long> samples) {
    /** Copies the list. */
    public Trend {
        samples = List.copyOf(samples);
    }

    /** {@return the median of a third of the samples, counted from 0} */
    public long medianOfThird(int third) {
        List<Long> sorted = samplesOfThird(third).stream().sorted().toList();
        return sorted.get(sorted.size() / 2);
    }

    /** {@return the lowest sample in the second half of a third; earlier ones would hide growth within that third} */
    public long lowAtEndOfThird(int third) {
        List<Long> all = samplesOfThird(third);
        return Collections.min(all.subList(all.size() / 2, all.size()));
    }

    /**
     * {@return whether the last third exceeds the middle third by no more than the tolerance of the resource}
     *
     * <p>The heap grows only if its lowest value does too. Ratis caches the newest log entries, so the median also
     * rises when a node commits more entries per second.
     */
    public boolean levelsOff() {
        long growth = medianOfThird(2) - medianOfThird(1);
        if (resource == NodeResource.HEAP) {
            growth = Math.min(growth, lowAtEndOfThird(2) - lowAtEndOfThird(1));
        }
        return growth <= resource.tolerance();
    }

    private List<Long> samplesOfThird(int third) {
        return samples.subList(third * samples.size() / 3, (third + 1) * samples.size() / 3);
    }
}
