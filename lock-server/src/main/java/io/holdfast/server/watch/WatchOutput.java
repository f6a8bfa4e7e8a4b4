package io.holdfast.server.watch;

/** Sends messages to one watcher. Only the thread of the hub calls it. Must not block. */
public interface WatchOutput {
    /** {@return whether the watcher may see the ids of owners and sessions; always the same answer} */
    boolean showsIds();

    /** {@return whether it accepts a message now; if not, it calls {@link WatchHub.Watch#ready} when it does} */
    boolean isReady();

    /** {@return the size of the next message with several events; 0 while the port has no memory for it} */
    int room();

    /**
     * Sends a message.
     *
     * @param message its bytes, which other watchers share and which must not be changed
     */
    void send(byte[] message);

    /**
     * Ends the watch.
     *
     * @param why the reason
     */
    void end(WatchEnd why);
}
