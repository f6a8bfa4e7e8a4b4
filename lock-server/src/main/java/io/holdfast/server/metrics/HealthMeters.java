package io.holdfast.server.metrics;

import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shows the health of a node as metrics. Thread safe. */
final class HealthMeters {
    /** The metrics of one scrape share one reading. */
    private static final long MAX_AGE_NANOS = Duration.ofMillis(50).toNanos();

    private final Supplier<Health> source;

    // This object's lock guards both.
    private @Nullable Health last;
    private long readNanos;

    HealthMeters(Supplier<Health> source) {
        this.source = source;
    }

    void bindTo(MeterRegistry registry) {
        flag("holdfast.ready", Health::isServing)
                .description("1 while this node can answer clients, as at /readyz")
                .register(registry);
        for (Trouble.Kind kind : Trouble.Kind.values()) {
            flag("holdfast.trouble", health -> health.troubles().stream().anyMatch(it -> it.kind() == kind))
                    .description("1 while this node has this problem")
                    .tag("kind", kind.name())
                    .register(registry);
        }
    }

    private Gauge.Builder<HealthMeters> flag(String name, Predicate<Health> isSet) {
        return Gauge.builder(name, this, it -> isSet.test(it.health()) ? 1 : 0).strongReference(true);
    }

    private synchronized Health health() {
        if (last == null || System.nanoTime() - readNanos > MAX_AGE_NANOS) {
            last = source.get();
            readNanos = System.nanoTime();
        }
        return last;
    }
}
