package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.testing.RealHoldfast;
import io.holdfast.testing.RealHoldfastExtension;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;

/** One line gives a Spring test a real node, and a bean of OpenTelemetry gives it traces. */
@SpringBootTest(properties = "holdfast.tls.ca=/of/production.pem")
@ExtendWith(RealHoldfastExtension.class)
@DirtiesContext
@Timeout(120)
class TracedApplicationIT {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final InMemorySpanExporter SPANS = InMemorySpanExporter.create();

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
    static class Application {
        @Bean
        OpenTelemetry telemetry() {
            return OpenTelemetrySdk.builder()
                    .setTracerProvider(SdkTracerProvider.builder()
                            .addSpanProcessor(SimpleSpanProcessor.create(SPANS))
                            .build())
                    .build();
        }
    }

    @Test
    void only_a_request_that_meets_a_holder_links_to_it(@Autowired ApplicationContext context, RealHoldfast node)
            throws Exception {
        HoldfastClient client = context.getBean(HoldfastClient.class);
        LockRequest shared = LockRequest.of("traced/a").shared().withTtl(LONG).withMaxWait(LONG);
        LockSetRequest both =
                LockSetRequest.of("traced/free", "traced/a").withTtl(LONG).withMaxWait(LONG);
        FutureTask<HeldLock> waiter =
                new FutureTask<>(() -> client.locks().holdAll(both, RenewalTerms.PLAIN, (_, _) -> {}));

        try (HeldLock _ = client.locks().hold(shared)) {
            Thread.startVirtualThread(waiter);
            await().atMost(LONG)
                    .until(() ->
                            node.client().get("traced/a", false).orElseThrow().waiterCount() == 1);
        }
        waiter.get().close();
        try (HeldLock _ = client.locks().hold(shared);
                HeldLock _ = client.locks()
                        .hold(shared.withOwner(LockRequest.of("other").owner()))) {
            List<SpanData> asked = SPANS.getFinishedSpanItems().stream()
                    .filter(it -> it.getName().equals("holdfast acquire"))
                    .toList();
            assertThat(asked)
                    .map(span -> span.getLinks().stream()
                            .map(it -> it.getSpanContext().getSpanId())
                            .toList())
                    .containsExactly(List.of(), List.of(asked.getFirst().getSpanId()), List.of(), List.of());
        }
    }
}
