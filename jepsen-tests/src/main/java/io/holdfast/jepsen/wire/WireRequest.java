package io.holdfast.jepsen.wire;

import com.google.protobuf.ByteString;

/**
 * An encoded request for a {@link PipelinedConnection}, which gets one answer.
 *
 * @param path the method of a gRPC call; empty in other protocols
 * @param bytes the messages of a gRPC call; in other protocols, the whole request
 * @param isLeftOpen whether a gRPC call keeps its sending side open, as a watch does
 */
public record WireRequest(String path, ByteString bytes, boolean isLeftOpen) {
    /** {@return a request that is sent as it is} */
    static WireRequest of(ByteString bytes) {
        return new WireRequest("", bytes, false);
    }

    /** {@return the same gRPC call with its sending side left open} */
    public WireRequest leftOpen() {
        return new WireRequest(path, bytes, true);
    }
}
