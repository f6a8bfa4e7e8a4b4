package io.holdfast.server.metrics;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.metrics.StatusPages.Page;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Offers the {@link StatusPages} of a node on a port of their own, without authentication. */
public final class MetricsPort implements AutoCloseable {
    private static final Page NOT_FOUND =
            new Page(404, "text/plain; charset=utf-8", "This port offers /metrics and /health.\n");

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /**
     * Opens the port.
     *
     * @param listen the address
     * @param pages the pages
     * @throws IOException if the address cannot be used
     */
    public MetricsPort(HostPort listen, StatusPages pages) throws IOException {
        server = HttpServer.create(new InetSocketAddress(listen.host(), listen.port()), 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            answer(exchange, pages.page(exchange.getRequestURI().getPath()).orElse(NOT_FOUND));
        });
        server.start();
    }

    /**
     * Makes the port close a connection whose request or response takes longer than this. The server of the JDK closes
     * only idle ones by itself, and reads these settings once for the whole process.
     */
    public static void limitExchanges(Duration timeout) {
        System.setProperty("sun.net.httpserver.maxReqTime", Long.toString(timeout.toSeconds()));
        System.setProperty("sun.net.httpserver.maxRspTime", Long.toString(timeout.toSeconds()));
    }

    private static void answer(HttpExchange exchange, Page page) throws IOException {
        try (exchange) {
            byte[] body = page.body().getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", page.type());
            boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(page.status(), hasBody ? body.length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    /** {@return the port on which it listens} */
    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
