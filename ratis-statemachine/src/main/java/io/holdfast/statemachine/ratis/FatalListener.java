package io.holdfast.statemachine.ratis;

/** Is informed when this node cannot continue. It should end the process, so that a supervisor can restart it. */
@FunctionalInterface
public interface FatalListener {
    /**
     * The node has stopped applying log entries for good. This method is called once at most, on its own thread, so it
     * may close the node or end the process.
     *
     * @param reason the reason in one sentence, which is already in the log
     */
    void onFatal(String reason);
}
