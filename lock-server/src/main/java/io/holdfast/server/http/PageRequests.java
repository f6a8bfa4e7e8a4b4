package io.holdfast.server.http;

import io.holdfast.server.access.Caller;
import io.holdfast.server.http.StaticFiles.StaticFile;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.v1.AccessRule.Permission;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;

/** Answers the requests of a connection for the files of the console, the health and the metrics. */
record PageRequests(HttpSite site, ClientChecks checks, HttpConnection connection) {
    void answer(FullHttpRequest request, String path) {
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            connection.refuseMethod(request, HttpMethod.GET);
            return;
        }
        Optional<StaticFile> file = site.files().find(path);
        if (file.isPresent()) {
            connection.respond(response(file.get(), request.headers()));
            return;
        }
        // The health needs no token, like the health checks of gRPC.
        boolean needsToken = path.equals("/metrics");
        Optional<ProblemDetails> refusal = BrowserGuard.checkSite(request);
        if (refusal.isPresent()) {
            connection.respond(refusal.get());
        } else {
            Optional<Caller> caller = needsToken ? checks.identify(request) : Optional.of(Caller.UNKNOWN);
            boolean withMessages =
                    !checks.lacksCertificate() && checks.checkHost(request).isEmpty();
            site.workers().execute(() -> {
                Optional<StatusPages.Page> page = caller.isEmpty()
                        ? Optional.of(site.statusPages().healthMetrics())
                        : site.statusPages()
                                .page(path, withMessages, job -> caller.get().can(Permission.READ, job));
                HttpResponse response = page.<HttpResponse>map(it ->
                                HttpConnection.response(HttpResponseStatus.valueOf(it.status()), it.type(), it.body()))
                        .orElseGet(() -> HttpConnection.response(ProblemDetails.refusal(
                                HttpResponseStatus.NOT_FOUND,
                                "NO_SUCH_PAGE",
                                "there is nothing at " + path + "; /openapi.json lists all paths")));
                connection.run(() -> connection.respond(response));
            });
        }
    }

    private static FullHttpResponse response(StaticFile file, HttpHeaders request) {
        boolean isKnown = file.tag().equals(request.get(HttpHeaderNames.IF_NONE_MATCH));
        boolean isCompressed = request.containsValue(HttpHeaderNames.ACCEPT_ENCODING, HttpHeaderValues.GZIP, true);
        FullHttpResponse response = HttpConnection.response(
                isKnown ? HttpResponseStatus.NOT_MODIFIED : HttpResponseStatus.OK,
                file.type(),
                isKnown ? Unpooled.EMPTY_BUFFER : (isCompressed ? file.compressed() : file.content()).duplicate());
        response.headers()
                .set(HttpHeaderNames.ETAG, file.tag())
                .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                .set(HttpHeaderNames.VARY, HttpHeaderNames.ACCEPT_ENCODING)
                .set("content-security-policy", "default-src 'self'; frame-ancestors 'none'; base-uri 'none'")
                .set("x-frame-options", "DENY")
                .set("referrer-policy", "no-referrer");
        if (isCompressed && !isKnown) {
            response.headers().set(HttpHeaderNames.CONTENT_ENCODING, HttpHeaderValues.GZIP);
        }
        return response;
    }
}
