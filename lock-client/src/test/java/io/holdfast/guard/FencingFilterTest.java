package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the filter with a real service and a real client. */
class FencingFilterTest {
    private final HttpClient client = HttpClient.newHttpClient();
    private final ExecutorService threads = Executors.newFixedThreadPool(8);
    private final List<Long> written = new CopyOnWriteArrayList<>();
    private HttpServer server;

    @BeforeEach
    void serve() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/orders", this::handle).getFilters().add(new FencingFilter());
        server.createContext("/once", this::handle)
                .getFilters()
                .add(new FencingFilter(exchange -> "all", WritesPerGrant.ONE));
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void handle(HttpExchange exchange) throws IOException {
        FencingFilter.token(exchange).ifPresent(written::add);
        byte[] body = "done".getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private HttpResponse<String> send(String method, String path, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + server.getAddress().getPort() + path))
                .method(method, HttpRequest.BodyPublishers.noBody());
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private int put(String path, long token) throws IOException, InterruptedException {
        return send("PUT", path, FencingFilter.HEADER, Long.toString(token)).statusCode();
    }

    @Test
    void the_late_request_is_refused_with_both_tokens_named() throws Exception {
        assertThat(put("/orders/42", 200)).isEqualTo(200);
        HttpResponse<String> late = send("PUT", "/orders/42", FencingFilter.HEADER, "100");
        assertThat(late.statusCode()).isEqualTo(412);
        assertThat(late.body()).startsWith("write to /orders/42 refused: token 100 is stale, token 200 is newer");
        assertThat(late.headers().firstValue(FencingFilter.NEWEST_HEADER)).hasValue("200");
        assertThat(Refusals.refusalOf(() -> WriteResult.of(late)))
                .contains(new Refusals.Stale("/orders/42", 100, OptionalLong.of(200)));
        assertThat(put("/orders/43", 100)).isEqualTo(200);
        assertThat(written).containsExactly(200L, 100L);
    }

    @Test
    void a_token_writes_many_times_unless_the_policy_says_once() throws Exception {
        assertThat(put("/orders/a", 5)).isEqualTo(200);
        assertThat(put("/orders/a", 5)).isEqualTo(200);
        assertThat(put("/orders/a", 4)).isEqualTo(412);
        assertThat(put("/once/a", 5)).isEqualTo(200);
        assertThat(put("/once/b", 5)).isEqualTo(412);
    }

    @Test
    void one_path_is_one_resource_however_it_is_written() throws Exception {
        assertThat(put("/orders/a%20b/42", 200)).isEqualTo(200);
        for (String same : List.of("/orders/a%20b/42/", "/orders//a%20b/./42", "/orders/x/../a%20b/%342?y=1")) {
            assertThat(put(same, 100)).as(same).isEqualTo(412);
        }
        assertThat(written).containsExactly(200L);
    }

    @Test
    void a_request_whose_token_was_lost_is_not_treated_as_accepted() throws Exception {
        HttpResponse<String> response = send("PUT", "/orders/a");
        assertThatExceptionOfType(IllegalStateException.class)
                .isThrownBy(() -> WriteResult.of(response).orElseThrow())
                .withMessageContaining(FencingFilter.HEADER);
    }

    @Test
    void reads_need_no_token_but_writes_do() throws Exception {
        assertThat(send("GET", "/orders/a").statusCode()).isEqualTo(200);
        for (String method : List.of("PUT", "POST", "PATCH", "DELETE")) {
            assertThat(send(method, "/orders/a").statusCode()).isEqualTo(428);
        }
        assertThat(written).isEmpty();
    }

    @Test
    void a_read_with_a_newer_token_blocks_writes_with_an_older_one() throws Exception {
        assertThat(send("GET", "/orders/a", FencingFilter.HEADER, "200").statusCode())
                .isEqualTo(200);
        assertThat(put("/orders/a", 100)).isEqualTo(412);
        assertThat(send("GET", "/orders/a", FencingFilter.HEADER, "100").statusCode())
                .isEqualTo(412);
        HttpResponse<String> done = send("PUT", "/orders/a", FencingFilter.HEADER, "200");
        assertThat(WriteResult.of(done)).isEqualTo(WriteResult.ACCEPTED);
    }

    @Test
    void an_invalid_token_is_refused() throws Exception {
        for (String token : List.of("0", "-1", "7x", "", "9223372036854775808", "99999999999999999999999")) {
            assertThat(send("PUT", "/orders/a", FencingFilter.HEADER, token).statusCode())
                    .as(token)
                    .isEqualTo(400);
        }
        assertThat(send("PUT", "/orders/a", FencingFilter.HEADER, "1", FencingFilter.HEADER, "2")
                        .statusCode())
                .isEqualTo(400);
        assertThat(written).isEmpty();
    }

    @Test
    void concurrent_requests_take_effect_in_the_order_of_their_tokens() throws Exception {
        List<Long> accepted = Crowd.write(8, 300, () -> new Crowd.Writer() {
            @Override
            public boolean write(long token) throws Exception {
                return put("/orders/a", token) == 200;
            }

            @Override
            public void close() {}
        });
        assertThat(written).isSorted().isEqualTo(accepted);
    }

    @Test
    void a_stale_token_is_refused_for_a_resource_that_is_forgotten() {
        NewestTokens newest = new NewestTokens(2);
        assertThat(newest.see("a", 100, true, WritesPerGrant.ONE)).isEmpty();
        assertThat(newest.see("b", 50, true, WritesPerGrant.ONE)).isEmpty();
        assertThat(newest.see("c", 200, true, WritesPerGrant.ONE)).isEmpty(); // a is forgotten
        assertThat(newest.see("a", 99, true, WritesPerGrant.ONE)).hasValue(100);
        assertThat(newest.see("b", 51, true, WritesPerGrant.ONE)).isEmpty();
        assertThat(newest.see("d", 100, true, WritesPerGrant.ONE)).hasValue(100);
    }
}
