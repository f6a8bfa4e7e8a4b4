package io.holdfast.examples.stage;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.guard.FencingFilter;
import io.holdfast.guard.WritesPerGrant;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A payment gateway that books each charge that it receives, even twice. Only its {@link FencingFilter} refuses
 * requests.
 */
final class Gateway implements AutoCloseable {
    private static final int BANK_MILLIS = 100;
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int NOT_FOUND = 404;
    private static final int STALE = 412;

    private final Queue<String> ledger = new ConcurrentLinkedQueue<>();
    private final AtomicLong refused = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    Gateway() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/charges/", this::answer)
                .getFilters()
                .addAll(List.of(
                        Filter.afterHandler("counts refusals", this::count),
                        // With one write for each token, a charge that is sent twice is booked once.
                        new FencingFilter(exchange -> exchange.getRequestURI().getPath(), WritesPerGrant.ONE)));
        server.start();
    }

    String address() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** {@return the number of charges} */
    long charges() {
        return ledger.size();
    }

    /** {@return the number of invoices that were charged} */
    long invoices() {
        return ledger.stream().distinct().count();
    }

    /** {@return the number of requests that were refused because of an old token} */
    long refused() {
        return refused.get();
    }

    private void count(HttpExchange exchange) {
        if (exchange.getResponseCode() == STALE) {
            refused.incrementAndGet();
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        String invoice = exchange.getRequestURI().getPath();
        try (exchange) {
            Thread.sleep(ThreadLocalRandom.current().nextInt(BANK_MILLIS));
            if (exchange.getRequestMethod().equals("GET")) {
                exchange.sendResponseHeaders(ledger.contains(invoice) ? OK : NOT_FOUND, -1);
            } else {
                ledger.add(invoice);
                exchange.sendResponseHeaders(CREATED, -1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
