package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.guard.PostgresFence.GuardedTable;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the examples of docs/developers/guards.md. */
class GuardExamplesIT {
    @RegisterExtension
    static final TestPostgres POSTGRES = new TestPostgres();

    /** What the examples use of a lock. */
    private record TestLock(long token) {}

    private final TestLock lock = new TestLock(200);
    private final TestLock late = new TestLock(100);

    private static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static Connection tickets() throws SQLException {
        Connection connection = POSTGRES.connect();
        run(connection, """
            DROP TABLE IF EXISTS tickets;
            CREATE TABLE tickets (id int PRIMARY KEY, buyer text, price int DEFAULT 10, last_fencing_token bigint);
            INSERT INTO tickets VALUES (7);
            """);
        return connection;
    }

    @Test
    void column() throws SQLException {
        try (Connection connection = tickets()) {
            // docs:begin column
            FencedUpdate sell = FencedUpdate.of("tickets").set("buyer = ?").where("id = ? AND buyer IS NULL");

            WriteResult result = sell.execute(connection, lock.token(), "ann", 7);
            if (result instanceof WriteResult.Missing) {
                System.out.println("ticket 7 does not exist or is sold already");
            } else {
                result.orElseThrow(); // StaleTokenException: the lock has a newer holder
            }
            // docs:end
            assertThat(result.isAccepted()).isTrue();
            assertThat(sell.execute(connection, lock.token(), "bob", 7)).isInstanceOf(WriteResult.Missing.class);
        }
    }

    @Test
    void columnOnce() throws SQLException {
        try (Connection connection = tickets()) {
            // docs:begin once
            FencedUpdate raise = FencedUpdate.of("tickets")
                    .set("price = price + 1")
                    .where("id = ?")
                    .allowing(WritesPerGrant.ONE);
            // docs:end
            assertThat(raise.execute(connection, lock.token(), 7).isAccepted()).isTrue();
            assertThat(raise.execute(connection, lock.token(), 7).isAccepted()).isFalse();
        }
    }

    @Test
    void columnClaimed() throws SQLException {
        try (Connection connection = tickets()) {
            // docs:begin claim
            FencedUpdate sell = FencedUpdate.of("tickets").set("buyer = ?").where("id = ?");

            sell.claim(connection, lock.token(), 7).orElseThrow(); // from here on, older tokens are refused
            if (isFree(connection, 7)) {
                sell.execute(connection, lock.token(), "ann", 7).orElseThrow();
            }
            // docs:end
            assertThat(isFree(connection, 7)).isFalse();
            assertThat(sell.execute(connection, late.token(), "bob", 7).isAccepted())
                    .isFalse();
        }
    }

    private static boolean isFree(Connection connection, int ticket) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement("SELECT 1 FROM tickets WHERE id = ? AND buyer IS NULL")) {
            statement.setInt(1, ticket);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next();
            }
        }
    }

    @Test
    void postgres() throws SQLException {
        try (Connection connection = tickets()) {
            PostgresFence.install(connection, new GuardedTable("tickets", "id", "tickets/"));
            // docs:begin postgres
            connection.setAutoCommit(false);
            PostgresFence.present(connection, "tickets/7", lock.token()).orElseThrow(); // first, before you read
            if (isFree(connection, 7)) {
                try (Statement statement = connection.createStatement()) {
                    statement.executeUpdate("UPDATE tickets SET buyer = 'ann' WHERE id = 7");
                }
            }
            connection.commit();
            // docs:end
            assertThat(isFree(connection, 7)).isFalse();
            assertThat(PostgresFence.present(connection, "tickets/7", late.token())
                            .isAccepted())
                    .isFalse();
        }
    }

    @Test
    void http() throws Exception {
        HttpHandler handler = exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        };
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        // docs:begin filter
        server.createContext("/orders", handler).getFilters().add(new FencingFilter());
        // docs:end
        server.start();
        try {
            URI order = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/orders/42");
            // docs:begin request
            HttpRequest request = HttpRequest.newBuilder(order)
                    .header(FencingFilter.HEADER, Long.toString(lock.token()))
                    .PUT(HttpRequest.BodyPublishers.ofString("paid"))
                    .build();
            HttpResponse<String> response =
                    HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
            WriteResult.of(response).orElseThrow();
            // docs:end
            assertThat(response.statusCode()).isEqualTo(204);
        } finally {
            server.stop(0);
        }
    }

    @Test
    @SuppressWarnings("UnnecessaryMethodReference") // the class of a real client does not implement Eval
    void redis() throws Exception {
        Optional<TestRedis> redis = TestRedis.start();
        assumeThat(redis).as("redis-server is installed").isPresent();
        try (TestRedis server = redis.orElseThrow();
                TestRedis.Connection jedis = server.connect()) {
            // docs:begin redis
            RedisFence.SET
                    .execute(jedis::eval, "status/nightly", lock.token(), "RUNNING")
                    .orElseThrow();

            RedisFence take = RedisFence.of("redis.call('DECR', KEYS[1])").allowing(WritesPerGrant.ONE);
            take.execute(jedis::eval, "stock/7", lock.token()).orElseThrow();
            // docs:end
            assertThat(jedis.get("stock/7")).isEqualTo("-1");
            assertThat(take.execute(jedis::eval, "stock/7", late.token()).isAccepted())
                    .isFalse();
        }
    }

    @Test
    void objects() throws Exception {
        byte[] bytes = "a film".getBytes(UTF_8);
        try (TestBucket server = new TestBucket()) {
            URI bucket = server.url();
            // docs:begin object
            HttpObjectStore store = new HttpObjectStore(HttpClient.newHttpClient(), bucket);

            FencedObject video = FencedObject.of(store, "renders/17.mp4");
            video.write(lock.token(), bytes).orElseThrow();
            // docs:end
            assertThat(video.write(late.token(), bytes).isAccepted()).isFalse();
        }
    }

    @Test
    void memory() {
        // docs:begin memory
        FencedResource<Integer> stock = new FencedResource<>("stock/7", 1);
        stock.write(lock.token(), it -> it - 1).orElseThrow();
        // docs:end
        assertThat(stock.write(late.token(), it -> it - 1).isAccepted()).isFalse();
    }
}
