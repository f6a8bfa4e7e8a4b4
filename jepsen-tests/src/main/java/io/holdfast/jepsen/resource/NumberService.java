package io.holdfast.jepsen.resource;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.guard.FencedResource;
import io.holdfast.guard.StaleTokenException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** An HTTP service with numbers in memory. It can refuse requests with stale tokens. */
public final class NumberService implements AutoCloseable {
    static final int OK = 200;
    static final int STALE = 409;

    private final boolean isGuarded;
    private final Map<String, FencedResource<Long>> guarded = new ConcurrentHashMap<>();
    private final Map<String, Long> open = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer server;

    /**
     * Starts on a free port.
     *
     * @param isGuarded whether stale tokens are refused
     */
    public NumberService(boolean isGuarded) {
        this.isGuarded = isGuarded;
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::answer);
        server.start();
    }

    /** {@return the address for clients} */
    public String address() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    /** A request contains the name and the token, and a number if it is a write. */
    private void answer(HttpExchange exchange) throws IOException {
        String[] words = new String(exchange.getRequestBody().readAllBytes(), UTF_8).split(" ", -1);
        try (exchange) {
            try {
                long token = Long.parseLong(words[1]);
                long number =
                        words.length > 2 ? write(words[0], token, Long.parseLong(words[2])) : read(words[0], token);
                respond(exchange, OK, Long.toString(number));
            } catch (StaleTokenException e) {
                respond(exchange, STALE, String.valueOf(e.getMessage()));
            }
        }
    }

    private long read(String name, long token) {
        return isGuarded ? resource(name).read(token) : open.getOrDefault(name, 0L);
    }

    private long write(String name, long token, long value) {
        if (isGuarded) {
            resource(name).write(token, before -> value);
        } else {
            open.put(name, value);
        }
        return value;
    }

    private FencedResource<Long> resource(String name) {
        return guarded.computeIfAbsent(name, unknown -> new FencedResource<>(unknown, 0L));
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
