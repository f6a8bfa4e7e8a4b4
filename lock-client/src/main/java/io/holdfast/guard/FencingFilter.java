package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A filter for an HTTP service (of the JDK's {@link com.sun.net.httpserver.HttpServer}) that refuses writes with stale
 * tokens. Thread safe.
 *
 * <p>A request that changes something has its token in the header {@value #HEADER}. The filter answers 428 if the
 * header is missing, 400 if its value is not a token, and 412 if the token is stale, with the newest token in
 * {@value #NEWEST_HEADER}. Requests that only read (GET, HEAD, OPTIONS, TRACE) need no token. A read with a token is
 * refused if the token is stale, and afterwards the filter refuses older tokens: so the values that a holder has read
 * stay the same until it writes.
 *
 * <p>The filter remembers a token before it calls the service, because a request that fails half-way may have had an
 * effect. Requests to one resource pass one at a time. The handler must therefore do its work before it returns, not in
 * another thread.
 *
 * <p>The filter keeps tokens in memory. A service with a database, or with several processes, should pass the token on
 * into its transaction: see {@link #token}, {@link FencedUpdate} and {@link PostgresFence}.
 */
public final class FencingFilter extends Filter {
    /** The header with the token of a request. */
    public static final String HEADER = "Fencing-Token";

    /** The header of a refusal, with the newest token that the resource has seen. */
    public static final String NEWEST_HEADER = "Fencing-Token-Newest";

    private static final Set<String> READING = Set.of("GET", "HEAD", "OPTIONS", "TRACE");
    private static final int MOST_RESOURCES = 65_536;
    private static final int STRIPES = 256;
    private static final int BAD_REQUEST = 400;
    private static final int PRECONDITION_FAILED = 412;
    static final int PRECONDITION_REQUIRED = 428;

    private final Function<HttpExchange, String> resource;
    private final WritesPerGrant writes;
    private final NewestTokens newest = new NewestTokens(MOST_RESOURCES);

    // Striped locks, chosen by resource.
    private final List<ReentrantLock> stripes =
            Stream.generate(ReentrantLock::new).limit(STRIPES).toList();

    /**
     * A filter for which each path is a resource, to which a token may write many times. Ways to write the same path
     * are one resource: {@code /orders/42}, {@code /orders//42/} and {@code /orders/./42}.
     */
    public FencingFilter() {
        this(exchange -> path(exchange.getRequestURI()), WritesPerGrant.MANY);
    }

    /**
     * A filter with resources and a policy of your own.
     *
     * @param resource tells what a request writes to; the same text for all requests that may change the same thing
     * @param writes whether a token may write to it once or many times
     */
    public FencingFilter(Function<HttpExchange, String> resource, WritesPerGrant writes) {
        this.resource = resource;
        this.writes = writes;
    }

    /**
     * The token of a request, for a service that passes it on.
     *
     * @param exchange the request
     * @return empty if it has none, or none that could be one
     */
    public static OptionalLong token(HttpExchange exchange) {
        return parse(Optional.ofNullable(exchange.getRequestHeaders().getFirst(HEADER))
                .orElse(""));
    }

    @Override
    public String description() {
        return "refuses writes with stale fencing tokens";
    }

    @Override
    public void doFilter(HttpExchange exchange, Chain chain) throws IOException {
        boolean isWrite = !READING.contains(exchange.getRequestMethod());
        List<String> given = exchange.getRequestHeaders().getOrDefault(HEADER, List.of());
        OptionalLong token = given.size() == 1 ? parse(given.get(0)) : OptionalLong.empty();
        if (given.isEmpty() && !isWrite) {
            chain.doFilter(exchange);
        } else if (given.isEmpty()) {
            refuse(exchange, PRECONDITION_REQUIRED, "the header " + HEADER + " is missing");
        } else if (token.isEmpty()) {
            refuse(exchange, BAD_REQUEST, "the header " + HEADER + " must be one positive 64-bit number");
        } else {
            pass(exchange, chain, token.getAsLong(), isWrite);
        }
    }

    private void pass(HttpExchange exchange, Chain chain, long token, boolean isWrite) throws IOException {
        String name = resource.apply(exchange);
        ReentrantLock passage = stripes.get(Math.floorMod(name.hashCode(), STRIPES));
        passage.lock();
        try {
            OptionalLong newer = newest.see(name, token, isWrite, writes);
            if (newer.isEmpty()) {
                chain.doFilter(exchange);
            } else {
                exchange.getResponseHeaders().set(NEWEST_HEADER, Long.toString(newer.getAsLong()));
                refuse(exchange, PRECONDITION_FAILED, StaleTokenException.message(name, token, newer.getAsLong()));
            }
        } finally {
            passage.unlock();
        }
    }

    private static void refuse(HttpExchange exchange, int status, String why) throws IOException {
        byte[] body = (why + "\n").getBytes(UTF_8);
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static String path(URI request) {
        String path = Optional.ofNullable(request.normalize().getPath()).orElse("");
        return path.replaceAll("/+", "/").replaceAll("(?<=.)/$", "");
    }

    private static OptionalLong parse(String text) {
        if (!text.matches("[1-9][0-9]{0,18}")) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException e) {
            return OptionalLong.empty(); // above 2^63
        }
    }
}
