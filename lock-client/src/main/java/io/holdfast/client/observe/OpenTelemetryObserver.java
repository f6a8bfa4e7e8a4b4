package io.holdfast.client.observe;

import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.LongCounter;
import io.opentelemetry.api.metrics.LongUpDownCounter;
import io.opentelemetry.api.metrics.Meter;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Traces and measures a client with OpenTelemetry. Thread safe.
 *
 * <p>Each request for a lock is a span {@code holdfast acquire}, including the wait. Its attributes are
 * {@code holdfast.lock} (the names), {@code holdfast.result}, and, if the lock was granted, {@code holdfast.token}. The
 * counters are {@code holdfast.client.holds}, {@code holdfast.client.lost} and {@code holdfast.client.renewals}, as in
 * {@link MicrometerObserver}.
 */
public final class OpenTelemetryObserver implements ClientObserver {
    private static final AttributeKey<List<String>> LOCK = AttributeKey.stringArrayKey("holdfast.lock");
    private static final AttributeKey<Long> TOKEN = AttributeKey.longKey("holdfast.token");
    private static final AttributeKey<String> RESULT = AttributeKey.stringKey("holdfast.result");
    private static final AttributeKey<String> REASON = AttributeKey.stringKey("reason");
    private static final AttributeKey<String> OF_RENEWAL = AttributeKey.stringKey("result");

    private final Tracer tracer;
    private final LongUpDownCounter holds;
    private final LongCounter losses;
    private final LongCounter renewals;

    /**
     * Creates an observer.
     *
     * @param telemetry receives traces and measurements
     */
    public OpenTelemetryObserver(OpenTelemetry telemetry) {
        tracer = telemetry.getTracer("io.holdfast.client");
        Meter meter = telemetry.getMeter("io.holdfast.client");
        holds = meter.upDownCounterBuilder("holdfast.client.holds")
                .setDescription("Locks that are held now")
                .build();
        losses = meter.counterBuilder("holdfast.client.lost")
                .setDescription("Locks that were lost")
                .build();
        renewals = meter.counterBuilder("holdfast.client.renewals")
                .setDescription("Renewed leases, and failed renewals")
                .build();
    }

    @Override
    public Asked asked(List<String> names) {
        Span span = tracer.spanBuilder("holdfast acquire")
                .setSpanKind(SpanKind.CLIENT)
                .setAttribute(LOCK, names)
                .startSpan();
        return new Asked() {
            @Override
            public void granted(long token) {
                span.setAttribute(TOKEN, token).setAttribute(RESULT, "granted").end();
            }

            @Override
            public void refused(Acquisition.Reason reason) {
                span.setAttribute(RESULT, text(reason)).end();
            }

            @Override
            public void failed(Exception why) {
                span.recordException(why)
                        .setStatus(StatusCode.ERROR)
                        .setAttribute(RESULT, "failed")
                        .end();
            }
        };
    }

    @Override
    public void held(String name) {
        holds.add(1);
    }

    @Override
    public void heldNoMore(String name, Duration held) {
        holds.add(-1);
    }

    @Override
    public void lost(String name, Loss reason) {
        losses.add(1, Attributes.of(REASON, text(reason)));
    }

    @Override
    public void renewed(int leases, Duration took) {
        renewals.add(leases, Attributes.of(OF_RENEWAL, "renewed"));
    }

    @Override
    public void notRenewed(int leases) {
        renewals.add(leases, Attributes.of(OF_RENEWAL, "failed"));
    }

    private static String text(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
