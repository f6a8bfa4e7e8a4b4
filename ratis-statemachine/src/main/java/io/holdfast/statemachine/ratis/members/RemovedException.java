package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.io.IOException;

/** This node cannot start, because it was removed from the cluster, or a restore has replaced its data. */
public final class RemovedException extends IOException {
    public static final String NEXT_STEP = "To add it again, start it with --rejoin, and then run holdfast cluster add";

    private static final long serialVersionUID = 1L;

    private RemovedException(String message) {
        super(message);
    }

    /** {@return the exception for a node that was removed} */
    public static RemovedException removed(RaftNodeConfig config) {
        return new RemovedException(
                "Node " + config.nodeId() + " was removed from cluster " + config.cluster() + ". " + NEXT_STEP);
    }

    /** {@return the exception for a node whose cluster was restored on another host} */
    public static RemovedException replaced(RaftNodeConfig config) {
        return new RemovedException("Cluster " + config.cluster()
                + " was restored on another host, so the data of node "
                + config.nodeId() + " is outdated. To join the restored cluster, run 'holdfast restore --join' on this"
                + " host, with --config FILE if the node is no service of systemd");
    }
}
