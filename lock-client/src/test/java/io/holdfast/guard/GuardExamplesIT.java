package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.guard.PostgresFence.GuardedTable;
import io.holdfast.support.server.RedisServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/developers/guards.md and guard-reference.md. */
class GuardExamplesIT {
    @RegisterExtension
    static final TestPostgres POSTGRES = new TestPostgres();

    private final TestHold lock = new TestHold(200);
    private final TestHold late = new TestHold(100);
    private final TestHold lost = new TestHold(300).lose();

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
            sell.overwrite(connection, lock, "ann", 7); // RowMissingException if the ticket is sold already
            // docs:end
            assertThatExceptionOfType(RowMissingException.class)
                    .isThrownBy(() -> sell.overwrite(connection, lock, "bob", 7));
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
            PostgresFence.runInTransaction(connection, "tickets/7", lock, Commit.BY_GUARD, transaction -> {
                if (isFree(transaction, 7)) {
                    run(transaction, "UPDATE tickets SET buyer = 'ann' WHERE id = 7");
                }
            });
            // docs:end
            assertThat(isFree(connection, 7)).isFalse();
            connection.setAutoCommit(false);
            assertThat(Refusals.isAccepted(() -> PostgresFence.present(connection, "tickets/7", late.token())))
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
            HttpRequest request = HttpRequest.newBuilder(order)
                    .header(FencingFilter.HEADER, Long.toString(lock.token()))
                    .PUT(HttpRequest.BodyPublishers.ofString("paid"))
                    .build();
            HttpResponse<String> response =
                    HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
            WriteResult.of(response);
            assertThat(response.statusCode()).isEqualTo(204);
        } finally {
            server.stop(0);
        }
    }

    @Test
    @SuppressWarnings("UnnecessaryMethodReference") // the class of a real client does not implement Eval
    void redis(@TempDir Path folder) throws Exception {
        assumeTrue(RedisServer.isInstalled(), "needs " + RedisServer.NEEDS);
        try (RedisServer server = new RedisServer(folder);
                EvalConnection jedis = new EvalConnection(server)) {
            // docs:begin redis
            RedisFence.SET.execute(jedis::eval, "status/nightly", lock, "RUNNING");

            RedisFence take = RedisFence.of("redis.call('DECR', KEYS[1])").allowing(WritesPerGrant.ONE);
            take.execute(jedis::eval, "stock/7", lock);
            // docs:end
            assertThatExceptionOfType(TestHold.Lost.class).isThrownBy(() -> take.execute(jedis::eval, "stock/7", lost));
            assertThat(jedis.get("stock/7")).isEqualTo("-1");
            assertThat(Refusals.isAccepted(() -> take.execute(jedis::eval, "stock/7", late.token())))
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
            video.write(lock, bytes);
            // docs:end
            assertThatExceptionOfType(TestHold.Lost.class).isThrownBy(() -> video.write(lost, bytes));
            assertThat(Refusals.isAccepted(() -> video.write(late.token(), bytes)))
                    .isFalse();
        }
    }

    @Test
    void memory() {
        FencedResource<Integer> stock = new FencedResource<>("stock/7", 1);
        stock.write(lock, it -> it - 1);
        assertThatExceptionOfType(TestHold.Lost.class).isThrownBy(() -> stock.write(lost, it -> it - 1));
        assertThat(Refusals.isAccepted(() -> stock.write(late.token(), it -> it - 1)))
                .isFalse();
    }
}
