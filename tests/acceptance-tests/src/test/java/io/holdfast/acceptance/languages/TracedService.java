package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.observe.OpenTelemetryObserver;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.testing.exporter.InMemoryMetricReader;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** A service for {@link TelemetryIT}, which describes its commands. */
final class TracedService {
    private TracedService() {}

    public static void main(String[] arguments) throws Exception {
        var answers = System.out;
        System.setOut(System.err); // for the log
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        SdkTracerProvider traces = SdkTracerProvider.builder()
                .addSpanProcessor(BatchSpanProcessor.builder(spans).build())
                .build();
        ClientBuilder builder = HoldfastClient.builder().fromEnvironment().timeout(Duration.ofMinutes(1));
        if (System.getenv("TRACED") != null) {
            builder.observer(new OpenTelemetryObserver(
                    traces,
                    SdkMeterProvider.builder()
                            .registerMetricReader(InMemoryMetricReader.create())
                            .build()));
        }
        HoldfastClient client = builder.build();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            long[] times = new long[Integer.parseInt(line.replace("time ", ""))];
            for (int i = 0; i < times.length; i++) {
                long start = System.nanoTime();
                client.locks()
                        .hold(LockRequest.of("shop/timed").withMaxWait(LockRequest.FOREVER))
                        .close();
                times[i] = System.nanoTime() - start;
            }
            Arrays.sort(times);
            traces.forceFlush().join(1, TimeUnit.MINUTES);
            answers.println(times[times.length / 2] / 1_000 + " "
                    + spans.getFinishedSpanItems().size());
            spans.reset();
        }
    }
}
