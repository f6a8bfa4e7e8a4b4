package io.holdfast.server.net;

import io.grpc.Metadata;
import io.holdfast.server.overload.Classification;

/** The headers that carry the {@link Classification} of a call to the leader. */
public final class CallClassification {
    /** Takes {@link Classification#client} to the leader. */
    public static final Metadata.Key<String> CLIENT_HEADER =
            Metadata.Key.of("holdfast-client", Metadata.ASCII_STRING_MARSHALLER);

    /** Takes {@link Classification#isRenewal} to the leader, which admits such calls also when its memory is full. */
    public static final Metadata.Key<String> RENEWAL_HEADER =
            Metadata.Key.of("holdfast-own-request", Metadata.ASCII_STRING_MARSHALLER);

    private CallClassification() {}
}
