package io.holdfast.examples.stage;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockEvent;
import io.holdfast.client.WatchListener;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records each grant that the cluster reports, independently of the output of the programs. Written by one thread, read
 * by any.
 */
final class GrantLog implements WatchListener {
    private final Set<String> lost = new HashSet<>(); // used only by the thread that writes
    private final ConcurrentLinkedQueue<Granted> all = new ConcurrentLinkedQueue<>();

    /**
     * A lock was granted.
     *
     * @param name the lock
     * @param isTakeover whether the lease of the last holder had expired
     * @param atNanos when this process received the event
     */
    record Granted(String name, boolean isTakeover, long atNanos) {}

    @Override
    public void happened(LockEvent event) {
        switch (event.kind()) {
            case EXPIRED -> lost.add(event.name());
            case ACQUIRED -> all.add(new Granted(event.name(), lost.remove(event.name()), System.nanoTime()));
            default -> {
                // Other events are not needed.
            }
        }
    }

    @Override
    public void ended(HoldfastException failure) {
        throw failure;
    }

    /** {@return the number of grants of locks whose names begin with this text} */
    long count(String prefix) {
        return all.stream().filter(it -> it.name().startsWith(prefix)).count();
    }

    /**
     * {@return the grants after the lease of the last holder had expired, of locks whose names begin with this text}
     */
    List<Granted> takeovers(String prefix) {
        return all.stream()
                .filter(it -> it.isTakeover() && it.name().startsWith(prefix))
                .toList();
    }
}
