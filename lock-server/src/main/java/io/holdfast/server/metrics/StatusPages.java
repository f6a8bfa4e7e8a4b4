package io.holdfast.server.metrics;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The pages of a node for monitoring.
 *
 * <ul>
 *   <li>{@code /metrics}: all metrics in the text format of Prometheus
 *   <li>{@code /readyz}, {@code /healthz} and {@code /health}: the health as JSON, with status 200 while the node
 *       serves requests and 503 otherwise
 *   <li>{@code /livez}: the same, always with status 200, because a restart would not help a node that waits for the
 *       others
 * </ul>
 */
public final class StatusPages {
    private static final String METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final NodeMetrics metrics;
    private final Supplier<Health> health;
    private final Supplier<String> clusterId;

    /**
     * A page.
     *
     * @param status the HTTP status
     * @param type the content type
     * @param body the text
     */
    public record Page(int status, String type, String body) {}

    /**
     * Creates the pages.
     *
     * @param metrics the metrics; must stay open as long as the pages are used
     * @param health returns the present health
     * @param clusterId returns the id of the cluster, or an empty text
     */
    public StatusPages(NodeMetrics metrics, Supplier<Health> health, Supplier<String> clusterId) {
        this.clusterId = clusterId;
        this.metrics = metrics;
        this.health = health;
    }

    /** {@return whether a path is one of those that show the health} */
    public static boolean isHealth(String path) {
        return List.of("/readyz", "/healthz", "/health", "/livez").contains(path);
    }

    /** {@return the page with this path, if there is one} It names no job. */
    public Optional<Page> page(String path) {
        return page(path, true, _ -> false);
    }

    /**
     * {@return the page with this path, if there is one}
     *
     * @param withMessages false for a stranger, because the messages of problems contain paths and addresses
     * @param mayRead whether the caller may read the job with a name
     */
    public Optional<Page> page(String path, boolean withMessages, Predicate<String> mayRead) {
        Function<Trouble, String> text =
                withMessages ? Trouble::message : it -> it.kind().name();
        return switch (path) {
            case "/metrics" -> Optional.of(new Page(200, METRICS_TYPE, metrics.scrape(mayRead)));
            case "/readyz", "/healthz", "/health" -> {
                Health now = health.get();
                yield Optional.of(page(now, now.isServing() ? 200 : 503, text));
            }
            case "/livez" -> Optional.of(page(health.get(), 200, text));
            default -> Optional.empty();
        };
    }

    /**
     * {@return the page {@code /metrics} of a node that cannot check credentials yet} It has only what the node tells
     * everybody in this state, which is enough for monitoring to see that there is no leader.
     */
    public Page healthMetrics() {
        return new Page(200, METRICS_TYPE, metrics.scrapeHealth());
    }

    private Page page(Health health, int status, Function<Trouble, String> text) {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("node", health.node())
                .put("serving", health.isServing())
                .put("leader", health.leader().orElse(""))
                .put("trouble", health.troubles().stream().map(text).collect(Collectors.joining("; ")));
        ArrayNode troubles = json.putArray("troubles");
        health.troubles()
                .forEach(
                        it -> troubles.addObject().put("kind", it.kind().name()).put("message", text.apply(it)));
        Optional.of(clusterId.get()).filter(it -> !it.isEmpty()).ifPresent(it -> json.put("clusterId", it));
        return new Page(status, "application/json", json + "\n");
    }
}
