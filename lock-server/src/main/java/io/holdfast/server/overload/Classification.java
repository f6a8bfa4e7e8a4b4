package io.holdfast.server.overload;

import io.grpc.Context;
import io.grpc.Metadata;
import java.util.function.Supplier;

/**
 * What the port has decided about a request. It travels with the request to the leader's proposer (invariant I11).
 *
 * @param client identifies the connection that has sent the request
 * @param isRenewal whether the request is a renewal that waits for no other kind of request of its client
 * @param memory the memory that is reserved for the request at this node
 */
public record Classification(String client, boolean isRenewal, Reservation memory) {
    /** The classification of the requests that the node makes itself. */
    public static final Classification NODE = new Classification("node", false, Reservation.NONE);

    /** The classification of the requests with which the node renews the sessions of many clients. */
    public static final Classification NODE_RENEWAL = new Classification(NODE.client, true, Reservation.NONE);

    /** Returns the classification of the present gRPC or HTTP call, which is complete when its request has arrived. */
    public static final Context.Key<Supplier<Classification>> OF_CALL =
            Context.keyWithDefault("holdfast-classification", () -> NODE);

    /** Takes {@link #client} to the leader. */
    public static final Metadata.Key<String> CLIENT_HEADER =
            Metadata.Key.of("holdfast-client", Metadata.ASCII_STRING_MARSHALLER);

    /** Takes {@link #isRenewal} to the leader. Version 0.4.0 knows this name, and gives such calls its reserve. */
    public static final Metadata.Key<String> RENEWAL_HEADER =
            Metadata.Key.of("holdfast-own-request", Metadata.ASCII_STRING_MARSHALLER);

    /** {@return the classification of the present gRPC or HTTP call} */
    public static Classification current() {
        return OF_CALL.get().get();
    }
}
