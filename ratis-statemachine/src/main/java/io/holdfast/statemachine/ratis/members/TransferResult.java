package io.holdfast.statemachine.ratis.members;

import java.util.Optional;

/**
 * The result of a transfer of leadership.
 *
 * @param failure why no other member has become the leader, as a clause without a full stop; empty if one has
 * @param wasStarted false if it was refused before it could disturb any client
 */
public record TransferResult(Optional<String> failure, boolean wasStarted) {
    static final TransferResult DONE = new TransferResult(Optional.empty(), true);

    static TransferResult refused(String why) {
        return new TransferResult(Optional.of(why), false);
    }

    static TransferResult failed(String why) {
        return new TransferResult(Optional.of(why), true);
    }

    /** {@return whether another member is the leader now} */
    public boolean isDone() {
        return failure.isEmpty();
    }
}
