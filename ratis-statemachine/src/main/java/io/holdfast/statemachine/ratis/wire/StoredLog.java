package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;

/** Tells how much of this node's log is on its disk. Ratis also keeps entries in memory that are not on the disk. */
@FunctionalInterface
public interface StoredLog {
    /**
     * Returns the log index of the last entry on the disk.
     *
     * @return the index
     * @throws IOException if a write of the log has failed, so that the content of the disk is unknown
     */
    long lastIndex() throws IOException;
}
