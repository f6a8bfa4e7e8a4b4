package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;

/** A request is for another node or cluster, or a reply is from one. */
final class WrongPeerException extends IOException {
    private static final long serialVersionUID = 1L;

    WrongPeerException(String message) {
        super(message);
    }
}
