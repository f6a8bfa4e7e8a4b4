package io.holdfast.server.http;

import io.grpc.Metadata;
import io.holdfast.server.access.Caller;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.tls.NodeCertificates;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Checks who the client of a connection is. Used only by the thread of the connection. */
record ClientChecks(HttpSite site, HttpConnection connection) {
    static final ProblemDetails NO_CERTIFICATE = ProblemDetails.refusal(
            HttpResponseStatus.FORBIDDEN,
            "CERTIFICATE_REQUIRED",
            "this node requires a client certificate, and the connection has none; set HOLDFAST_TLS_CERTIFICATE and"
                    + " HOLDFAST_TLS_KEY for a client of Holdfast, use curl with --cert and --key, or"
                    + " import the certificate into the browser");

    private static final List<Metadata.Key<String>> CALL_HEADERS = List.of(
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
            Metadata.Key.of("holdfast-cluster-id", Metadata.ASCII_STRING_MARSHALLER));

    /** Decides whether this client may ask for a path at all. Access tokens and permissions are checked later. */
    Optional<ProblemDetails> checkClient(FullHttpRequest request, String path) {
        // Probes and proxies have no certificate, and use any name of this machine.
        if (StatusPages.isHealth(path)) {
            return Optional.empty();
        }
        if (lacksCertificate() && site.files().find(path).isEmpty()) {
            return Optional.of(NO_CERTIFICATE);
        }
        return checkHost(request);
    }

    Optional<ProblemDetails> checkHost(FullHttpRequest request) {
        InetAddress local = ((InetSocketAddress) connection.channel().localAddress()).getAddress();
        return BrowserGuard.checkHost(request, local);
    }

    /** {@return whether the node requires client certificates, and the handshake has not verified one} */
    boolean lacksCertificate() {
        if (site.security()
                .certificates()
                .filter(NodeCertificates::requiresClientCertificates)
                .isEmpty()) {
            return false;
        }
        SSLSession tls = tls(connection.channel());
        try {
            return tls == null || tls.getPeerCertificates().length == 0;
        } catch (SSLPeerUnverifiedException e) {
            return true;
        }
    }

    /**
     * Checks the credentials of a request.
     *
     * @return the caller; empty if this node does not know the permissions yet
     * @throws ApiException if they are not valid
     */
    Optional<Caller> identify(FullHttpRequest request) {
        Metadata headers = headers(request.headers());
        SSLSession tls = tls(connection.channel());
        if (!site.security().access().canIdentify(headers, tls)) {
            return Optional.empty();
        }
        Caller caller = site.security().access().identify(headers, tls);
        ClientEntry.of(connection.channel()).setPrincipal(caller.name());
        return Optional.of(caller);
    }

    static @Nullable SSLSession tls(Channel client) {
        if (!client.eventLoop().inEventLoop()) {
            // Netty empties the pipeline of a closed connection, which would then look like one without a certificate.
            throw new IllegalStateException("only the thread of a connection can read its TLS session");
        }
        SslHandler encryption = client.pipeline().get(SslHandler.class);
        return encryption == null ? null : encryption.engine().getSession();
    }

    /** {@return the only headers that gRPC calls of HTTP clients have} */
    static Metadata headers(HttpHeaders from) {
        Metadata headers = new Metadata();
        for (Metadata.Key<String> key : CALL_HEADERS) {
            String value = from.get(key.name());
            if (value != null) {
                headers.put(key, value);
            }
        }
        return headers;
    }
}
