package io.holdfast.client.observe;

import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.metrics.LongCounter;
import io.opentelemetry.api.metrics.LongUpDownCounter;
import io.opentelemetry.api.metrics.Meter;
import io.opentelemetry.api.metrics.MeterProvider;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Traces and measures a client with OpenTelemetry. Thread safe.
 *
 * <p>A request for a lock is a span {@code holdfast acquire}, including the wait. It links to the same span of the
 * holder that it has met. A lock that the client renews is a span {@code holdfast hold}, and a stale token that a guard
 * refuses is a span {@code holdfast refusal}. The metrics have the names of {@link MicrometerObserver}, and never
 * contain the name of a lock. See {@code docs/developers/telemetry.md}.
 */
public final class OpenTelemetryObserver implements ClientObserver {
    private static final AttributeKey<List<String>> LOCK = AttributeKey.stringArrayKey("holdfast.lock");
    private static final AttributeKey<Long> TOKEN = AttributeKey.longKey("holdfast.token");
    private static final AttributeKey<Long> NEWEST_TOKEN = AttributeKey.longKey("holdfast.newest_token");
    private static final AttributeKey<String> RESOURCE = AttributeKey.stringKey("holdfast.resource");
    private static final AttributeKey<String> RESULT = AttributeKey.stringKey("holdfast.result");
    private static final AttributeKey<String> REASON = AttributeKey.stringKey("reason");
    private static final AttributeKey<String> OUTCOME = AttributeKey.stringKey("result");
    private static final List<Double> BUCKETS =
            List.of(0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 10.0, 60.0, 300.0, 3600.0);

    /** Each holder of a long wait gets one link, up to this number. */
    private static final int MAX_LINKS = 32;

    private final Tracer tracer;
    private final LongUpDownCounter holds;
    private final DoubleHistogram waits;
    private final DoubleHistogram holdTimes;
    private final LongCounter losses;
    private final LongCounter refusals;
    private final LongCounter renewals;

    /**
     * Creates an observer.
     *
     * @param telemetry receives traces and measurements
     */
    public OpenTelemetryObserver(OpenTelemetry telemetry) {
        this(telemetry.getTracerProvider(), telemetry.getMeterProvider());
    }

    /**
     * Creates an observer with a provider for each kind.
     *
     * @param traces receives the spans
     * @param metrics receives the measurements; {@link MeterProvider#noop} if another observer measures the client
     */
    public OpenTelemetryObserver(TracerProvider traces, MeterProvider metrics) {
        tracer = traces.get("io.holdfast.client");
        Meter meter = metrics.get("io.holdfast.client");
        waits = seconds(meter, "holdfast.client.acquire", "Requests for locks, including the wait");
        holdTimes = seconds(meter, "holdfast.client.held", "How long locks were held");
        refusals = meter.counterBuilder("holdfast.client.refused")
                .setDescription("Writes that a guard has refused")
                .build();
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

    private static DoubleHistogram seconds(Meter meter, String name, String description) {
        return meter.histogramBuilder(name)
                .setUnit("s")
                .setDescription(description)
                .setExplicitBucketBoundariesAdvice(BUCKETS)
                .build();
    }

    @Override
    public Asked asked(List<String> names) {
        return new Wait(tracer.spanBuilder("holdfast acquire")
                .setSpanKind(SpanKind.CLIENT)
                .setAttribute(LOCK, names)
                .startSpan());
    }

    /** One request for a lock. For one thread. */
    private final class Wait implements Asked {
        private final Span span;
        private final long startNanos = System.nanoTime();
        private final Set<String> linked = new HashSet<>();

        Wait(Span span) {
            this.span = span;
        }

        @Override
        public String traceparent() {
            SpanContext own = span.getSpanContext();
            return span.isRecording() && own.isSampled()
                    ? "00-" + own.getTraceId() + "-" + own.getSpanId() + "-01"
                    : "";
        }

        @Override
        public void metHolder(String traceparent) {
            if (linked.size() < MAX_LINKS && linked.add(traceparent)) {
                String[] parts = traceparent.split("-", -1);
                span.addLink(SpanContext.createFromRemoteParent(
                        parts[1], parts[2], TraceFlags.fromHex(parts[3], 0), TraceState.getDefault()));
            }
        }

        @Override
        public void granted(long token) {
            span.setAttribute(TOKEN, token);
            end("granted");
        }

        @Override
        public void refused(Acquisition.Reason reason) {
            end(text(reason));
        }

        @Override
        public void failed(Exception why) {
            span.recordException(why).setStatus(StatusCode.ERROR);
            end("failed");
        }

        private void end(String result) {
            span.setAttribute(RESULT, result).end();
            waits.record((System.nanoTime() - startNanos) / 1e9, Attributes.of(OUTCOME, result));
        }
    }

    @Override
    public Holding holding(List<String> names, long token) {
        Span span = tracer.spanBuilder("holdfast hold")
                .setAttribute(LOCK, names)
                .setAttribute(TOKEN, token)
                .startSpan();
        return loss -> {
            loss.ifPresent(reason -> span.setStatus(StatusCode.ERROR, text(reason)));
            span.setAttribute(RESULT, loss.isPresent() ? "lost" : "released").end();
        };
    }

    @Override
    public void writeRefused(String resource, long token, long newest) {
        tracer.spanBuilder("holdfast refusal")
                .setAttribute(RESOURCE, resource)
                .setAttribute(TOKEN, token)
                .setAttribute(NEWEST_TOKEN, newest)
                .startSpan()
                .setStatus(StatusCode.ERROR, "stale token")
                .end();
        refusals.add(1);
    }

    @Override
    public void held(String name) {
        holds.add(1);
    }

    @Override
    public void heldNoMore(String name, Duration held) {
        holds.add(-1);
        holdTimes.record(held.toNanos() / 1e9);
    }

    @Override
    public void lost(String name, Loss reason) {
        losses.add(1, Attributes.of(REASON, text(reason)));
    }

    @Override
    public void renewed(int leases, Duration took) {
        renewals.add(leases, Attributes.of(OUTCOME, "renewed"));
    }

    @Override
    public void notRenewed(int leases) {
        renewals.add(leases, Attributes.of(OUTCOME, "failed"));
    }

    private static String text(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
