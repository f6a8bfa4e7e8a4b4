package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.client.observe.OpenTelemetryObserver;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Metrics and traces of a client. */
class ObserverTest {
    @RegisterExtension
    static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final FakeStore store = new FakeStore(cluster);
    private final HoldfastClient client = HoldfastClient.builder()
            .endpoints(List.of("n1:1"))
            .observer(new MicrometerObserver(meters))
            .observer(new OpenTelemetryObserver(TELEMETRY.getOpenTelemetry()))
            .observer(new ClientObserver() {
                @Override
                public void held(String name) {
                    throw new IllegalStateException("a bug of an observer");
                }
            })
            .ports(new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), cluster, Runnable::run))
            .build();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void requests_and_holds_are_counted_and_traced_with_their_tokens() throws InterruptedException {
        long token;
        try (HeldLock held = client.locks().hold(LockRequest.of("a"))) {
            token = held.token();
            assertThat(meters.get("holdfast.client.holds").gauge().value()).isOne();
            var unused = client.acquire(LockRequest.of("a"));
        }

        assertThat(count("granted")).isOne();
        assertThat(count("held")).isOne();
        assertThat(meters.get("holdfast.client.holds").gauge().value()).isZero();
        assertThat(meters.get("holdfast.client.held").timer().count()).isOne();
        assertThat(store.holders("a")).isZero();
        assertThat(TELEMETRY.getSpans())
                .hasSize(2)
                .first()
                .satisfies(span -> assertThat(span.getAttributes().get(AttributeKey.longKey("holdfast.token")))
                        .isEqualTo(token));
    }

    @Test
    void two_observers_of_one_registry_count_together() {
        ClientObserver other = new MicrometerObserver(meters);
        other.held("b");
        assertThat(meters.get("holdfast.client.holds").gauge().value()).isOne();
        other.heldNoMore("b", Duration.ofSeconds(1));
        assertThat(meters.get("holdfast.client.holds").gauge().value()).isZero();
    }

    private long count(String result) {
        return meters.get("holdfast.client.acquire")
                .tag("result", result)
                .timer()
                .count();
    }
}
