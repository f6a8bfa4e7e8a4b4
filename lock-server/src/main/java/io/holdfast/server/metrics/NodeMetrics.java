package io.holdfast.server.metrics;

import io.holdfast.core.view.HoldAge;
import io.holdfast.server.health.Health;
import io.holdfast.server.net.ClientRegistry;
import io.holdfast.server.routing.Cluster;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.DiskSpaceMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;

/** All metrics of one node. Thread safe. {@code docs/operators/metrics.md} explains them. */
public final class NodeMetrics implements AutoCloseable {
    private static final Set<String> OF_HEALTH = Set.of(
            "holdfast_ready",
            "holdfast_trouble",
            "holdfast_leading",
            "holdfast_leader_known",
            "holdfast_raft_term",
            "holdfast_members");

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics garbageCollection = new JvmGcMetrics();
    private final ReplicaMeters replica;
    private final Timer commits;
    private volatile Supplier<JobMeters> jobs = () -> JobMeters.NONE;

    /** Creates the metrics of the process. */
    public NodeMetrics() {
        replica = new ReplicaMeters(registry);
        commits = Timer.builder("holdfast.commit")
                .description("Time to commit and apply a log entry, on the leader")
                .publishPercentileHistogram()
                .minimumExpectedValue(Duration.ofMillis(1))
                .maximumExpectedValue(Duration.ofSeconds(10))
                .register(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        garbageCollection.bindTo(registry);
    }

    /** {@return the metrics of applied log entries} */
    public ReplicaMeters replica() {
        return replica;
    }

    /** {@return the durations that {@link #committed} has recorded} */
    public Timer commits() {
        return commits;
    }

    /**
     * Records the duration of a committed entry.
     *
     * @param nanos time from the append until it was applied, in ns
     */
    public void committed(long nanos) {
        commits.record(nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Adds metrics of the disk.
     *
     * @param data the data folder
     */
    public void watchDisk(Path data) {
        new DiskSpaceMetrics(data.toFile(), Tags.of("of", "data")).bindTo(registry);
    }

    /**
     * Adds metrics of the cluster.
     *
     * @param cluster the cluster; must live longer than the metrics
     */
    public void watchCluster(Cluster cluster) {
        flag("holdfast.leading", "1 while this node is the leader and accepts commands", cluster, Cluster::isLeading);
        flag(
                "holdfast.leader.known",
                "1 while this node knows a leader",
                cluster,
                it -> it.view().leaderId().isPresent());
        gauge(
                "holdfast.raft.term",
                "Term of the leader",
                cluster,
                it -> it.view().term());
        gauge(
                "holdfast.members",
                "Members of the cluster, by its latest configuration",
                cluster,
                it -> it.view().members().size());
    }

    /**
     * Adds the metrics of readiness and problems.
     *
     * @param health returns the present health
     */
    public void watchHealth(Supplier<Health> health) {
        new HealthMeters(health).bindTo(registry);
    }

    /**
     * Adds the metric of the longest wait for a lock.
     *
     * @param protocol the protocol of the waiting clients
     * @param longestNanos reads the time, on any thread
     */
    public void watchWaits(String protocol, LongSupplier longestNanos) {
        Gauge.builder("holdfast.longest.wait.seconds", () -> longestNanos.getAsLong() / 1e9)
                .description("How long the oldest waiter has waited for its lock, without candidates of elections")
                .tag("protocol", protocol)
                .register(registry);
    }

    /**
     * Adds the metrics of the oldest holds of a protocol.
     *
     * @param protocol its name
     * @param keyspace the id of its keyspace; empty for gRPC and HTTP
     * @param holds finds the ages
     */
    public void watchHolds(String protocol, String keyspace, OldestHolds holds) {
        for (HoldAge.Kind kind : HoldAge.Kind.values()) {
            Gauge.builder("holdfast.oldest.hold.seconds", () -> holds.nanos(keyspace, kind) / 1e9)
                    .description("How long the oldest hold has lasted")
                    .tag("protocol", protocol)
                    .tag("kind", kind.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
    }

    /**
     * Adds the metrics of how often the clients of a port have reached its limits.
     *
     * @param <T> type of the object that counts
     * @param port name of the port
     * @param counts the object; must live longer than the metrics
     * @param connections reads the count for the number of connections
     * @param size reads the count for the size of a request
     * @param time reads the count for the time until a request arrives
     */
    public <T> void watchPort(
            String port,
            T counts,
            ToDoubleFunction<T> connections,
            ToDoubleFunction<T> size,
            ToDoubleFunction<T> time) {
        Map.of("connections", connections, "size", size, "time", time)
                .forEach((limit, count) -> FunctionCounter.builder("holdfast.port.limit.reached", counts, count)
                        .description("Connections and requests that were refused because of a limit of their port")
                        .tags("port", port, "limit", limit)
                        .register(registry));
    }

    /**
     * Adds the metrics of the connections and requests of a port.
     *
     * @param port name of the port
     * @param traffic must live longer than the metrics
     */
    public void watchTraffic(String port, ClientRegistry.Traffic traffic) {
        Gauge.builder("holdfast.port.connections", traffic, it -> it.clients().count())
                .description("Open connections of clients")
                .tag("port", port)
                .register(registry);
        FunctionCounter.builder("holdfast.port.requests", traffic, ClientRegistry.Traffic::requests)
                .description("Requests of the clients of this node")
                .tag("port", port)
                .register(registry);
        FunctionCounter.builder("holdfast.port.errors", traffic, ClientRegistry.Traffic::errors)
                .description("Requests that were answered with an error")
                .tag("port", port)
                .register(registry);
        Timer latency = Timer.builder("holdfast.port.latency")
                .description("Time until a request is answered, without waits for locks")
                .tag("port", port)
                .serviceLevelObjectives(LongStream.of(1, 2, 5, 10, 25, 50, 100, 250, 1_000, 5_000)
                        .mapToObj(Duration::ofMillis)
                        .toArray(Duration[]::new))
                .register(registry);
        traffic.recordLatencyIn(nanos -> latency.record(nanos, TimeUnit.NANOSECONDS));
    }

    /**
     * Adds a metric whose value another object knows.
     *
     * @param <T> type of the object
     * @param name name with dots
     * @param description meaning and unit
     * @param source the object; must live longer than the metrics
     * @param value reads the value, on any thread
     */
    public <T> void gauge(String name, String description, T source, ToDoubleFunction<T> value) {
        Gauge.builder(name, source, value).description(description).register(registry);
    }

    /**
     * Adds a metric that only grows, and whose value another object knows.
     *
     * @param <T> type of the object
     * @param name name with dots
     * @param description meaning and unit
     * @param source the object; must live longer than the metrics
     * @param value reads the value, on any thread
     */
    public <T> void counter(String name, String description, T source, ToDoubleFunction<T> value) {
        FunctionCounter.builder(name, source, value).description(description).register(registry);
    }

    private <T> void flag(String name, String description, T source, Function<T, Boolean> isSet) {
        gauge(name, description, source, it -> isSet.apply(it) ? 1 : 0);
    }

    /** {@return the registry, for metrics of other libraries} */
    public MeterRegistry registry() {
        return registry;
    }

    /** Adds the metrics of jobs. */
    public void watchJobs(Supplier<JobMeters> reader) {
        jobs = reader;
    }

    /** {@return all metrics in the text format of Prometheus, with the names of those jobs that the caller may read} */
    String scrape(Predicate<String> mayRead) {
        return registry.scrape() + jobs.get().scrape(mayRead);
    }

    /** {@return only the metrics that say nothing about the data} */
    String scrapeHealth() {
        return registry.scrape("text/plain", OF_HEALTH);
    }

    @Override
    public void close() {
        garbageCollection.close();
        registry.close();
    }
}
