package io.holdfast.zookeeper.server;

import java.util.BitSet;
import java.util.List;

/**
 * Frames that one connection sends. Connections with different selections share the list.
 *
 * @param all frames without their lengths, with one byte in each character
 * @param selected has bit {@code i} if the connection sends frame {@code i}; must not be changed
 */
record FrameSelection(List<String> all, BitSet selected) {
    static final int MAX_COUNT = 512;

    /** What a waiting frame, or a selection of frames, needs besides its bytes and bits. */
    static final int OVERHEAD_BYTES = 96;

    private static final BitSet FIRST = BitSet.valueOf(new long[] {1});

    static FrameSelection of(String frame) {
        return new FrameSelection(List.of(frame), FIRST);
    }
}
