package io.holdfast.jepsen.wire;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/** The access token of all clients of the harness. A cluster without principals ignores it. */
public final class HarnessToken {
    /** Its principal is an administrator in runs with permissions. */
    public static final String VALUE = "token-of-the-fault-harness";

    private HarnessToken() {}

    /** {@return an interceptor that sends an access token} */
    public static ClientInterceptor sending(String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }
}
