package io.holdfast.zookeeper.server;

import java.util.List;

/**
 * Frames that one connection sends. Connections with different selections share the list.
 *
 * @param all at most 64 frames without their lengths, with one byte in each character
 * @param selected has bit {@code i} if the connection sends frame {@code i}
 */
record FrameSelection(List<String> all, long selected) {
    static final int MAX_COUNT = Long.SIZE;

    /** What a waiting frame, or a selection of frames, needs besides its bytes. */
    static final int OVERHEAD_BYTES = 96;
}
