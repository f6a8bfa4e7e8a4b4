package io.holdfast.client.observe;

import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures a client with Micrometer. Thread safe.
 *
 * <table>
 * <caption>Meters</caption>
 * <tr><th>name</th><th>is</th></tr>
 * <tr><td>{@code holdfast.client.acquire}</td><td>timer of requests for locks, including the wait; {@code result} is
 *     {@code granted}, {@code failed}, or the reason of a refusal</td></tr>
 * <tr><td>{@code holdfast.client.held}</td><td>timer of how long locks were held</td></tr>
 * <tr><td>{@code holdfast.client.holds}</td><td>gauge of locks that are held now</td></tr>
 * <tr><td>{@code holdfast.client.lost}</td><td>counter of lost locks, with a {@code reason}</td></tr>
 * <tr><td>{@code holdfast.client.refused}</td><td>counter of writes that a guard has refused</td></tr>
 * <tr><td>{@code holdfast.client.renewal}</td><td>timer of messages with renewals; a message can renew many
 *     leases</td></tr>
 * <tr><td>{@code holdfast.client.renewals}</td><td>counter of renewed leases, or of failed renewals with {@code
 *     result=failed}</td></tr>
 * </table>
 *
 * <p>The names of locks are not included, because there can be too many. All observers of one registry share their
 * meters.
 */
public final class MicrometerObserver implements ClientObserver {
    /** A registry ignores a second gauge with the same name. So its observers share one number. */
    private static final Map<MeterRegistry, AtomicInteger> HOLDS = Collections.synchronizedMap(new WeakHashMap<>());

    private final MeterRegistry registry;

    private final AtomicInteger holds;

    /**
     * Creates an observer.
     *
     * @param registry receives the measurements
     */
    public MicrometerObserver(MeterRegistry registry) {
        this.registry = registry;
        this.holds = HOLDS.computeIfAbsent(registry, it -> new AtomicInteger());
        Gauge.builder("holdfast.client.holds", holds, AtomicInteger::get)
                .description("Locks that are held now")
                .strongReference(true)
                .register(registry);
    }

    @Override
    public Asked asked(List<String> names) {
        Timer.Sample sample = Timer.start(registry);
        return new Asked() {
            @Override
            public void granted(long token) {
                end("granted");
            }

            @Override
            public void refused(Acquisition.Reason reason) {
                end(text(reason));
            }

            @Override
            public void failed(Exception why) {
                end("failed");
            }

            private void end(String result) {
                sample.stop(registry.timer("holdfast.client.acquire", "result", result));
            }
        };
    }

    @Override
    public void held(String name) {
        holds.incrementAndGet();
    }

    @Override
    public void heldNoMore(String name, Duration held) {
        holds.decrementAndGet();
        registry.timer("holdfast.client.held").record(held);
    }

    @Override
    public void lost(String name, Loss reason) {
        registry.counter("holdfast.client.lost", "reason", text(reason)).increment();
    }

    @Override
    public void writeRefused(String resource, long token, long newest) {
        registry.counter("holdfast.client.refused").increment();
    }

    @Override
    public void renewed(int leases, Duration took) {
        registry.timer("holdfast.client.renewal").record(took);
        registry.counter("holdfast.client.renewals", "result", "renewed").increment(leases);
    }

    @Override
    public void notRenewed(int leases) {
        registry.counter("holdfast.client.renewals", "result", "failed").increment(leases);
    }

    private static String text(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
