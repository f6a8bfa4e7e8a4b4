package io.holdfast.server.http;

import io.holdfast.server.backup.Sha256;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/**
 * The console for browsers and the description of the API, from the class path. Keeps each file in memory after its
 * first use. Thread safe.
 */
final class StaticFiles {
    /** Neither a hidden file nor a way out of the folder. */
    private static final Pattern PATH = Pattern.compile("(/[A-Za-z0-9_-][A-Za-z0-9_.-]*){1,4}");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "json", "application/json",
            "svg", "image/svg+xml",
            "png", "image/png",
            "ico", "image/x-icon",
            "woff2", "font/woff2",
            "txt", "text/plain; charset=utf-8");

    private final Map<String, StaticFile> files = new ConcurrentHashMap<>();

    /**
     * A file.
     *
     * @param type its content type
     * @param tag its entity tag, which changes with the content
     * @param content its bytes
     * @param compressed the same bytes in the format gzip
     */
    record StaticFile(String type, String tag, ByteBuf content, ByteBuf compressed) {}

    /** {@return the file for a path of a URL, if there is one} */
    Optional<StaticFile> find(String path) {
        if (path.equals("/")) {
            return find("/index.html");
        }
        if (path.equals("/errors")) {
            return find("/errors.html");
        }
        return PATH.matcher(path).matches()
                ? Optional.ofNullable(files.computeIfAbsent(path, StaticFiles::load))
                : Optional.empty();
    }

    @SuppressWarnings("NullAway") // the map stores nothing if this returns null
    private static StaticFile load(String path) {
        String type = TYPES.get(path.substring(path.lastIndexOf('.') + 1));
        String resource = path.equals("/openapi.json") ? path : "/console" + path;
        try (InputStream in = type == null ? null : StaticFiles.class.getResourceAsStream(resource)) {
            if (in == null) {
                return null;
            }
            byte[] content = in.readAllBytes();
            ByteArrayOutputStream compressed = new ByteArrayOutputStream();
            try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
                gzip.write(content);
            }
            String digest = HexFormat.of().formatHex(Sha256.start().digest(content), 0, 8);
            return new StaticFile(type, '"' + digest + '"', shared(content), shared(compressed.toByteArray()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + resource + " from the class path", e);
        }
    }

    /** {@return a buffer that any number of responses can send at the same time} */
    private static ByteBuf shared(byte[] bytes) {
        return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(bytes).asReadOnly());
    }
}
