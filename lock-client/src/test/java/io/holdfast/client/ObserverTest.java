package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.client.observe.OpenTelemetryObserver;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.guard.FencedResource;
import io.holdfast.guard.StaleTokenException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.testing.exporter.InMemoryMetricReader;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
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
    private final InMemoryMetricReader metrics = InMemoryMetricReader.create();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final FakeStore store = new FakeStore(cluster);
    private final HoldfastClient client = HoldfastClient.builder()
            .endpoints(List.of("n1:1"))
            .observer(new MicrometerObserver(meters))
            .observer(new OpenTelemetryObserver(
                    TELEMETRY.getOpenTelemetry().getTracerProvider(),
                    SdkMeterProvider.builder().registerMetricReader(metrics).build()))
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
        List<SpanData> spans = TELEMETRY.getSpans().stream()
                .filter(it -> !it.getName().endsWith("refusal"))
                .toList();
        assertThat(spans)
                .extracting(
                        it -> it.getName() + " " + it.getAttributes().get(AttributeKey.stringKey("holdfast.result")))
                .containsExactly("holdfast acquire granted", "holdfast acquire held", "holdfast hold released");
        assertThat(metrics.collectAllMetrics())
                .flatMap(it -> List.copyOf(it.getData().getPoints()))
                .flatMap(it -> List.copyOf(it.getAttributes().asMap().keySet()))
                .containsOnly(AttributeKey.stringKey("result"));
        assertThat(spans)
                .first()
                .satisfies(span -> assertThat(span.getAttributes().get(AttributeKey.longKey("holdfast.token")))
                        .isEqualTo(token));
    }

    @Test
    void a_loss_is_an_error_of_its_hold() throws InterruptedException {
        HeldLock held = client.locks().hold(LockRequest.of("a"));

        client.close();

        assertThat(held.isHeld()).isFalse();
        assertThat(TELEMETRY.getSpans())
                .filteredOn(it -> it.getName().equals("holdfast hold"))
                .singleElement()
                .satisfies(it -> assertThat(it.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR));
    }

    /** Other tests can use guards at the same time, so this one looks only at its own resource. */
    @Test
    void a_refusal_of_a_guard_is_reported_while_the_client_is_open() {
        FencedResource<String> resource = new FencedResource<>("observed", "");
        var unused = resource.write(7, _ -> "new");

        assertThatThrownBy(() -> resource.write(5, _ -> "old")).isInstanceOf(StaleTokenException.class);
        client.close();
        assertThatThrownBy(() -> resource.write(6, _ -> "old")).isInstanceOf(StaleTokenException.class);

        assertThat(meters.get("holdfast.client.refused").counter().count()).isPositive();
        assertThat(TELEMETRY.getSpans())
                .filteredOn(
                        it -> "observed".equals(it.getAttributes().get(AttributeKey.stringKey("holdfast.resource"))))
                .extracting(it -> it.getAttributes().get(AttributeKey.longKey("holdfast.token")))
                .containsExactly(5L);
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
