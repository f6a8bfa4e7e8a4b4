package io.holdfast.cli.setup;

/** How a node is after {@code holdfast setup}. The message is for people. */
record NodeReport(String node, String cluster, State state, String message) {
    enum State {
        /** The files are installed, and the node does not run. */
        INSTALLED,
        /** The node runs, and needs other hosts. */
        WAITING,
        SERVING,
        FAILED
    }
}
