package io.holdfast.server.net;

import io.grpc.Context;
import io.grpc.Metadata;
import io.holdfast.server.overload.Classification;
import java.util.function.Supplier;

/** Carries the {@link Classification} of a gRPC or HTTP call within a node, and to the leader. */
public final class CallClassification {
    /** Returns the classification of the present gRPC or HTTP call, which is complete when its request has arrived. */
    public static final Context.Key<Supplier<Classification>> OF_CALL =
            Context.keyWithDefault("holdfast-classification", () -> Classification.NODE);

    /** Takes {@link Classification#client} to the leader. */
    public static final Metadata.Key<String> CLIENT_HEADER =
            Metadata.Key.of("holdfast-client", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Takes {@link Classification#isRenewal} to the leader. A leader of version 0.4.0 knows this header, and admits
     * such calls also when its memory is full.
     */
    public static final Metadata.Key<String> RENEWAL_HEADER =
            Metadata.Key.of("holdfast-own-request", Metadata.ASCII_STRING_MARSHALLER);

    private CallClassification() {}

    /** {@return the classification of the present gRPC or HTTP call} */
    public static Classification current() {
        return OF_CALL.get().get();
    }
}
