package io.holdfast.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.guard.FencingFilter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An HTTP service that has the stock in memory, so that the demo needs no database. One of its two paths has a
 * {@link FencingFilter}.
 */
final class StockService implements AutoCloseable {
    static final String GUARDED = "/guarded/stock/7";
    static final String OPEN = "/stock/7";

    private final AtomicInteger amount = new AtomicInteger();
    private final HttpServer server;

    StockService() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the service with the stock", e);
        }
        server.createContext(OPEN, this::answer);
        server.createContext(GUARDED, this::answer).getFilters().add(new FencingFilter());
        server.start();
    }

    String address() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            int left = switch (exchange.getRequestMethod()) {
                case "POST" -> amount.decrementAndGet();
                case "PUT" -> {
                    String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                    amount.set(Integer.parseInt(body));
                    yield amount.get();
                }
                default -> amount.get();
            };
            byte[] body = Integer.toString(left).getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
