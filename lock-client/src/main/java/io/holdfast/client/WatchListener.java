package io.holdfast.client;

/**
 * Receives the events of a watch. The watch calls it in a thread of its own, one call after the other, so a slow
 * listener delays only its own watch.
 */
public interface WatchListener {
    /**
     * Called for each event.
     *
     * @param event the event; each one comes once, in the order of the log, even if nodes fail
     */
    void happened(LockEvent event);

    /**
     * Called when the watch moves to another node. No event is lost.
     *
     * @param reason why, in words
     */
    default void interrupted(String reason) {}

    /**
     * Called when events are missing, because no node has them any more or the cluster was restored. Read the state
     * again if you have derived it from the events.
     *
     * @param gap the reason, and the log index at which the watch can continue
     * @return true to continue after the gap. By default false: then the watch ends, and {@link #ended} is called
     */
    default boolean continuesAfter(HoldfastException.TooOld gap) {
        return false;
    }

    /**
     * Called when the watch has ended by itself.
     *
     * @param failure the reason: {@link HoldfastException.TooOld} if events are no longer available,
     *     {@link HoldfastException.Unavailable} if no node answered at the start
     */
    void ended(HoldfastException failure);
}
