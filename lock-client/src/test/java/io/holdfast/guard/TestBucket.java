package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * A bucket on loopback with the rules of S3: the ETag is the MD5 of the content, writes may have conditions, metadata
 * comes back. Its monitor guards the objects.
 */
final class TestBucket implements AutoCloseable {
    static final String PATH = "/bucket/";

    /** The contents that were written, in order. */
    final List<String> written = new ArrayList<>();

    int conflicts;

    /** Runs before a request is handled; gets its method. */
    volatile Consumer<String> beforeRequest = method -> {};

    /** The prefix of each ETag: {@code W/} makes them weak. */
    volatile String etagPrefix = "";

    /** Whether writes are refused although their conditions are met. */
    volatile boolean isRefusing;

    private final Map<String, Stored> objects = new HashMap<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(8);
    private final HttpServer server;

    private record Stored(String content, String etag, Map<String, String> metadata) {}

    TestBucket() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::answer);
        server.start();
    }

    URI url() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort() + PATH);
    }

    /** Returns the keys of all objects, with the path of the bucket. */
    synchronized List<String> keys() {
        return List.copyOf(objects.keySet());
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            beforeRequest.accept(exchange.getRequestMethod());
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            // In a path a plus is a plus.
            String key = URLDecoder.decode(exchange.getRequestURI().getRawPath().replace("+", "%2B"), UTF_8);
            exchange.sendResponseHeaders(status(exchange, key, body), -1);
        }
    }

    private synchronized int status(HttpExchange exchange, String key, String body) {
        Stored present = objects.get(key);
        if (exchange.getRequestMethod().equals("HEAD")) {
            if (present == null) {
                return 404;
            }
            exchange.getResponseHeaders().set("ETag", present.etag());
            present.metadata().forEach(exchange.getResponseHeaders()::set);
            return 200;
        }
        Headers request = exchange.getRequestHeaders();
        boolean isAsItWas = request.containsKey("If-None-Match")
                ? present == null
                : present != null
                        && !present.etag().startsWith("W/")
                        && present.etag().equals(request.getFirst("If-Match"));
        if (!isAsItWas || isRefusing) {
            conflicts++;
            return 412;
        }
        Map<String, String> metadata = new HashMap<>();
        request.forEach((name, values) -> {
            if (name.startsWith("X-amz-meta-")) {
                metadata.put(name, values.get(0));
            }
        });
        written.add(body);
        objects.put(key, new Stored(body, etagPrefix + '"' + md5(body) + '"', metadata));
        return 200;
    }

    private static String md5(String content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(content.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
