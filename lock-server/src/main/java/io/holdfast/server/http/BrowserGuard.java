package io.holdfast.server.http;

import com.google.common.net.HostAndPort;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Refuses requests that the page of another site makes in the browser of a user.
 *
 * <p>Such a page can send requests to every address that the browser reaches, also to a node on the same machine. It
 * cannot change the headers that are checked here.
 */
final class BrowserGuard {
    private static final Set<String> OTHER_SITES = Set.of("cross-site", "same-site");

    private BrowserGuard() {}

    /**
     * Checks the host of a request. After a change of its DNS record, the page of another site can reach this machine
     * under the name of that site, and the browser then regards both as the same site.
     *
     * @param local the address at which the request arrived
     */
    static Optional<ProblemDetails> checkHost(HttpRequest request, InetAddress local) {
        String host = request.headers().get(HttpHeaderNames.HOST, "");
        boolean isAllowed = !local.isLoopbackAddress() || host.isEmpty() || isLocalName(host);
        return isAllowed
                ? Optional.empty()
                : refuse(
                        "WRONG_HOST",
                        "the header Host is " + host
                                + "; on a loopback address it must be an IP address or localhost, to protect browsers");
    }

    private static boolean isLocalName(String host) {
        try {
            String name = HostAndPort.fromString(host).requireBracketsForIPv6().getHost();
            return name.equalsIgnoreCase("localhost") || NetUtil.createByteArrayFromIpAddressString(name) != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Checks a request that reads or changes data. */
    static Optional<ProblemDetails> checkSite(HttpRequest request) {
        HttpHeaders headers = request.headers();
        String site = headers.get("sec-fetch-site", "").toLowerCase(Locale.ROOT);
        String origin = headers.get(HttpHeaderNames.ORIGIN, "");
        String host = headers.get(HttpHeaderNames.HOST, "");
        boolean isOwnOrigin =
                origin.isEmpty() || origin.replaceFirst("^https?://", "").equalsIgnoreCase(host);
        if (OTHER_SITES.contains(site) || !isOwnOrigin) {
            return refuse(
                    "CROSS_SITE",
                    "the request comes from a page of another site (" + (origin.isEmpty() ? site : origin)
                            + "); only the pages of this node may use its API in a browser");
        }
        // Browsers send other types without asking the server first.
        if (request.method().equals(HttpMethod.POST)
                && !HttpHeaderValues.APPLICATION_JSON.contentEqualsIgnoreCase(
                        String.valueOf(HttpUtil.getMimeType(request)))) {
            return Optional.of(ProblemDetails.refusal(
                    HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE,
                    "WRONG_CONTENT_TYPE",
                    "the header Content-Type is " + headers.get(HttpHeaderNames.CONTENT_TYPE, "missing")
                            + "; it must be application/json"));
        }
        return Optional.empty();
    }

    private static Optional<ProblemDetails> refuse(String reason, String detail) {
        return Optional.of(ProblemDetails.refusal(HttpResponseStatus.FORBIDDEN, reason, detail));
    }
}
