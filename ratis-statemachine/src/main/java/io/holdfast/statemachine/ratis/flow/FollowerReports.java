package io.holdfast.statemachine.ratis.flow;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;

/** Collects the reports of the senders that this node has as the leader. Thread safe. */
public final class FollowerReports {
    private final Set<Supplier<FollowerReport>> senders = new CopyOnWriteArraySet<>();

    public void add(Supplier<FollowerReport> sender) {
        senders.add(sender);
    }

    public void remove(Supplier<FollowerReport> sender) {
        senders.remove(sender);
    }

    /** {@return a report for each follower and each node that is being added, sorted by id} */
    public List<FollowerReport> all() {
        return senders.stream()
                .map(Supplier::get)
                .sorted(Comparator.comparing(FollowerReport::nodeId))
                .toList();
    }
}
