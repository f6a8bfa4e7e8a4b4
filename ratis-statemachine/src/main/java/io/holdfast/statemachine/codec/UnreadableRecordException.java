package io.holdfast.statemachine.codec;

import java.io.Serial;

/**
 * A log entry or snapshot record cannot be read, because its bytes are damaged or a newer version wrote them.
 *
 * <p>The node must stop then. If it skipped a log entry, its state would differ from that of the other nodes (invariant
 * I5 in {@code docs/contributors/architecture.md}).
 */
public class UnreadableRecordException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    UnreadableRecordException(String message) {
        super(message);
    }

    UnreadableRecordException(String message, Throwable cause) {
        super(message, cause);
    }
}
