package io.holdfast.server.routing;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;

/**
 * A request in the form in which a follower sends it to the leader.
 *
 * @param <Q> type of the message
 * @param <A> type of the response
 * @param method the method that the leader serves
 * @param message the content of the request
 * @param properties what the port knows about it
 * @param isOnStream whether it can share a stream to the leader if it is small. The method must then not wait for a
 *     lock, and must have a small response
 */
public record ForwardedRequest<Q, A>(
        MethodDescriptor<Q, A> method, Q message, RequestProperties properties, boolean isOnStream) {
    /**
     * {@return whether the request is small} A request that cannot share a stream must also be the only one of its
     * method that its client has under way.
     */
    boolean isSparse() {
        return isOnStream
                ? ((MessageLite) message).getSerializedSize() <= RequestMemory.SMALL_REQUEST_BYTES
                : properties.classification().memory().isSparse();
    }

    ForwardRoute route() {
        Classification classification = properties.classification();
        // The window limits other renewals, but not the long pipelines of ports.
        if (classification.isRenewal()
                && (isSparse() || !isOnStream || classification.equals(Classification.NODE_RENEWAL))) {
            return ForwardRoute.RENEWALS;
        }
        return isSparse() ? ForwardRoute.SPARSE : ForwardRoute.BULK;
    }
}
