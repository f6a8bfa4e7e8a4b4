package io.holdfast.statemachine.disk;

import java.io.IOException;
import java.io.Serial;
import java.nio.file.Path;

/**
 * A file in the data folder differs from what the node wrote and synced to the disk.
 *
 * <p>The node does not start with such data: it could grant a lock that is held, or forget a vote.
 */
public final class DamagedDataException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    private final transient Path file;
    private final long offset;
    private final String damage;

    /**
     * Creates a message with the file, the damage and the next step.
     *
     * @param file the file
     * @param offset position of the damaged byte, from 0; −1 if the damage concerns the whole file
     * @param damage what is wrong, as a clause without a full stop
     */
    public DamagedDataException(Path file, long offset, String damage) {
        super("Damaged data: " + file + (offset < 0 ? "" : " at byte " + offset) + ": " + damage
                + ". The node does not start with damaged data. If a majority of the other nodes is running, this node"
                + " can replace its data with theirs: holdfast server --config FILE --rejoin");
        this.file = file;
        this.offset = offset;
        this.damage = damage;
    }

    /** {@return what is wrong with the file} */
    public String damage() {
        return damage;
    }

    /** {@return the file} */
    public Path file() {
        return file;
    }

    /** {@return position of the damaged byte, from 0; −1 if the damage concerns the whole file} */
    public long offset() {
        return offset;
    }
}
