package io.holdfast.statemachine.ratis.members;

import java.util.Optional;

/**
 * The result of a transfer of leadership.
 *
 * @param failure why no other member has become the leader, as a clause without a full stop; empty if one has
 */
public record TransferResult(Optional<String> failure) {
    static final TransferResult DONE = new TransferResult(Optional.empty());

    static TransferResult failed(String why) {
        return new TransferResult(Optional.of(why));
    }

    /** {@return whether another member is the leader now} */
    public boolean isDone() {
        return failure.isEmpty();
    }
}
