package io.holdfast.etcd.server;

import com.google.protobuf.Message;
import java.util.List;
import java.util.function.Function;

/**
 * An RPC of etcd.
 *
 * @param path its path in gRPC
 * @param jsonPaths its paths in the JSON gateway, after the version
 * @param kind what is streamed, and whether it needs credentials
 * @param request the default instance of its request
 * @param response the default instance of its response
 * @param handler creates the handler of a call
 */
record EtcdMethod(
        String path,
        List<String> jsonPaths,
        Kind kind,
        Message request,
        Message response,
        Function<EtcdCall, EtcdCall.Handler> handler) {
    enum Kind {
        UNARY,
        /** A unary method that needs no credentials. */
        ANONYMOUS,
        /** A stream of responses that needs no credentials. */
        ANONYMOUS_STREAM,
        RESPONSE_STREAM,
        TWO_STREAMS
    }

    /** {@return the name in the audit log, such as {@code KV/Put}} */
    String name() {
        return path.substring(path.indexOf('.') + 1);
    }

    boolean needsCredentials() {
        return kind != Kind.ANONYMOUS && kind != Kind.ANONYMOUS_STREAM;
    }

    boolean streamsRequests() {
        return kind == Kind.TWO_STREAMS;
    }

    boolean streamsResponses() {
        return kind == Kind.TWO_STREAMS || kind == Kind.RESPONSE_STREAM || kind == Kind.ANONYMOUS_STREAM;
    }
}
