package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.io.IOException;

/** This node cannot start, because it was removed from the cluster. */
public final class RemovedException extends IOException {
    public static final String NEXT_STEP = "To add it again, start it with --rejoin, and then run holdfast cluster add";

    private static final long serialVersionUID = 1L;

    public RemovedException(RaftNodeConfig config) {
        super("Node " + config.nodeId() + " was removed from cluster " + config.cluster() + ". " + NEXT_STEP);
    }
}
