package io.holdfast.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpVersion;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decodes requests, with the rules of RFC 9112 that Netty leaves to the server. */
final class StrictRequestDecoder extends HttpRequestDecoder {
    private static final Pattern ABSOLUTE_FORM = Pattern.compile("(?is)https?://([^/?#]*)/?(.*)");

    StrictRequestDecoder(HttpDecoderConfig config) {
        super(config);
    }

    /** Keeps both headers, so that {@link #decode} finds them. Netty would remove {@code Content-Length}. */
    @Override
    protected void handleTransferEncodingChunkedWithContentLength(HttpMessage message) {}

    @Override
    protected void decode(ChannelHandlerContext client, ByteBuf bytes, List<Object> decoded) throws Exception {
        int first = decoded.size();
        super.decode(client, bytes, decoded);
        for (int i = first; i < decoded.size(); i++) {
            if (decoded.get(i) instanceof HttpRequest request
                    && request.decoderResult().isSuccess()) {
                checkFraming(request);
                useOriginForm(request);
            }
        }
    }

    /** Refuses a request whose end a proxy could see in another place (section 6.1). */
    private static void checkFraming(HttpRequest request) {
        List<String> encodings = request.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
        boolean isClear = encodings.isEmpty()
                || (encodings.size() == 1
                        && HttpHeaderValues.CHUNKED.contentEqualsIgnoreCase(encodings.getFirst())
                        && !request.headers().contains(HttpHeaderNames.CONTENT_LENGTH)
                        && !request.protocolVersion().equals(HttpVersion.HTTP_1_0));
        if (!isClear) {
            request.setDecoderResult(DecoderResult.failure(new IllegalArgumentException(
                    "Transfer-Encoding must be 'chunked', needs HTTP/1.1, and excludes Content-Length")));
        }
    }

    /** Accepts a whole URL as the target. Its host replaces the header {@code Host} (section 3.2.2). */
    private static void useOriginForm(HttpRequest request) {
        if (request.uri().startsWith("/")) {
            return;
        }
        Matcher url = ABSOLUTE_FORM.matcher(request.uri());
        if (url.matches()) {
            request.headers().set(HttpHeaderNames.HOST, url.group(1));
            request.setUri("/" + url.group(2));
        }
    }
}
