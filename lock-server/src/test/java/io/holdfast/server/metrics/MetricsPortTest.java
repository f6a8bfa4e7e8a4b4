package io.holdfast.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What Prometheus and a load balancer see of a node. */
class MetricsPortTest {
    private static final long SECOND = 1_000_000_000L;

    private final NodeMetrics metrics = new NodeMetrics();
    private final LockTable table = new LockTable(Limits.DEFAULT);
    private final HttpClient http = HttpClient.newHttpClient();
    private Health health = new Health("n1", true, Optional.of("n2"), List.of());
    private MetricsPort port;

    @BeforeEach
    void open() throws IOException {
        port = new MetricsPort(new HostPort("127.0.0.1", 0), new StatusPages(metrics, () -> health, () -> ""));
    }

    @AfterEach
    void close() {
        port.close();
        metrics.close();
        http.close();
    }

    @Test
    void applied_commands_are_counted() throws Exception {
        apply(new Position(7, SECOND), acquire("A", "a"), acquire("B", "a"));
        apply(new Position(8, 20 * SECOND));

        assertThat(get("/metrics").body())
                .contains("holdfast_entries_total 2.0")
                .contains("holdfast_commands_total 2.0")
                .contains("holdfast_grants_total 1.0")
                .contains("holdfast_waits_total 1.0")
                .contains("holdfast_holds_ended_total{how=\"expired\"} 1.0")
                .contains("holdfast_waits_ended_total{how=\"expired\"} 1.0")
                .contains("holdfast_applied_index 8.0")
                .contains("holdfast_leases 0.0")
                .contains("holdfast_lease_time_seconds 20.0");
    }

    @Test
    void locks_and_waiters_are_counted_also_after_a_snapshot() throws Exception {
        var unused =
                table.apply(new Position(7, SECOND), List.of(acquire("A", "a"), acquire("B", "a"), acquire("C", "a")));

        metrics.replica()
                .update(LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), table.images()));
        assertThat(get("/metrics").body()).contains("holdfast_locks 1.0", "holdfast_waiters 2.0");

        metrics.replica().count(table.apply(new Position(8, 100 * SECOND), List.of()), table);
        assertThat(get("/metrics").body()).contains("holdfast_locks 0.0", "holdfast_waiters 0.0");
    }

    @Test
    void a_request_above_a_limit_of_the_cluster_is_counted() throws Exception {
        Applied applied = table.apply(new Position(7, SECOND), List.of(acquire("A", "a")));
        Applied refused = new Applied(
                applied.position(), List.of(new Outcome.LimitReached("locks of one principal", 1)), List.of());

        metrics.replica().count(applied, table);
        metrics.replica().count(refused, table);

        assertThat(get("/metrics").body()).contains("holdfast_quota_reached_total 1.0");
    }

    @Test
    void commands_and_scripts_of_redis_clients_above_a_limit_of_the_cluster_are_counted() throws Exception {
        LockTable withKeys = new LockTable(Limits.DEFAULT.with(Limit.LOCKS, 1), List.of(ReplicatedKeyspace.TYPE));
        List<Command> commands = List.of(
                new Command.RaiseFeatureLevel(FeatureLevel.NEWEST),
                redis("SET", "a", "ERR limit reached: only a value"),
                redis("GET", "a"),
                redis("NOSUCHCOMMAND"),
                redis("SET", "b", "x"),
                redis("EVAL", "return redis.call('set', KEYS[1], 'x')", "1", "c"));

        metrics.replica().count(withKeys.apply(new Position(7, SECOND), commands), withKeys);

        assertThat(get("/metrics").body()).contains("holdfast_quota_reached_total 2.0");
    }

    private static Command redis(String... words) {
        return new Command.OnKeyspace(ReplicatedKeyspace.TYPE.id(), ReplicatedKeyspace.encode(List.of(words)));
    }

    @Test
    void a_commit_is_timed() throws Exception {
        metrics.committed(3_000_000);

        assertThat(get("/metrics").body())
                .contains("holdfast_commit_seconds_count 1")
                .contains("holdfast_commit_seconds_sum 0.003");
    }

    @Test
    void health_is_a_status_that_load_balancers_understand() throws Exception {
        assertThat(get("/health").statusCode()).isEqualTo(200);
        assertThat(get("/health").body().strip())
                .isEqualTo("{\"node\":\"n1\",\"serving\":true,\"leader\":\"n2\",\"trouble\":\"\",\"troubles\":[]}");

        health = new Health(
                "n1",
                false,
                Optional.empty(),
                List.of(
                        new Trouble(Trouble.Kind.NO_LEADER, "no leader is known"),
                        new Trouble(Trouble.Kind.DISK_FULL, "the disk is full")));

        assertThat(get("/health").statusCode()).isEqualTo(503);
        assertThat(get("/health").body()).contains("\"trouble\":\"no leader is known; the disk is full\"");
        assertThat(get("/healthz").statusCode()).isEqualTo(503);
    }

    @Test
    void any_other_page_is_not_found() throws Exception {
        assertThat(get("/admin").statusCode()).isEqualTo(404);
    }

    private void apply(Position position, Command... commands) {
        Applied applied = table.apply(position, List.of(commands));
        metrics.replica().count(applied, table);
    }

    private static Command acquire(String owner, String name) {
        RequestIdentity request = new RequestIdentity.Identified(new RequestId(owner.hashCode(), 1), 0);
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner), new LockName(name), request, 10 * SECOND, 15 * SECOND, "");
    }

    private HttpResponse<String> get(String path) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + port.port() + path);
        return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    }
}
