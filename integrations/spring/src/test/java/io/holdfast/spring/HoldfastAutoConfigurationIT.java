package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.shedlock.HoldfastLockProvider;
import io.holdfast.testing.RealHoldfast;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

@Timeout(60)
class HoldfastAutoConfigurationIT {
    private static final RealHoldfast holdfast = RealHoldfast.start();

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
            .withPropertyValues("holdfast.endpoints=" + holdfast.endpoint());

    @AfterAll
    static void stop() {
        holdfast.close();
    }

    private static Status status(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean(HealthIndicator.class).health())
                .getStatus();
    }

    @Test
    void one_property_connects_the_application() {
        application.run(context -> {
            assertThat(status(context)).isEqualTo(Status.UP);
            assertThat(context)
                    .hasSingleBean(HoldfastLockProvider.class)
                    .hasSingleBean(HoldfastLockRegistry.class)
                    .doesNotHaveBean(LockRegistryLeaderInitiator.class)
                    .doesNotHaveBean(MicrometerObserver.class);
        });
    }

    @Test
    void the_client_has_the_settings_of_the_application() {
        application.withPropertyValues("holdfast.namespace=shop").run(context -> {
            try (HeldLock lock = context.getBean(HoldfastClient.class).tryLock("orders/42", Duration.ZERO)) {
                assertThat(lock).isNotNull();
                assertThat(holdfast.client().get("shop/orders/42", false)).isPresent();
            }
        });
    }

    @Test
    void the_application_is_not_healthy_without_the_cluster() {
        application
                .withPropertyValues("holdfast.endpoints=127.0.0.1:1", "holdfast.timeout=200ms")
                .run(context -> assertThat(status(context)).isEqualTo(Status.DOWN));
    }

    @Test
    void locks_are_measured_if_there_is_a_meter_registry() {
        MeterRegistry meters = new SimpleMeterRegistry();
        application.withBean(MeterRegistry.class, () -> meters).run(context -> {
            context.getBean(HoldfastLockRegistry.class).executeLocked("orders/42", () -> {});

            assertThat(meters.get("holdfast.client.acquire")
                            .tag("result", "granted")
                            .timer()
                            .count())
                    .isEqualTo(1);
        });
    }

    @Test
    void beans_of_the_application_replace_the_defaults() {
        LockProvider provider = configuration -> Optional.empty();
        application
                .withBean(LockProvider.class, () -> provider)
                .withBean(LockRegistry.class, DefaultLockRegistry::new)
                .withPropertyValues("holdfast.leader.role=reports")
                .run(context -> assertThat(context)
                        .hasSingleBean(LockRegistryLeaderInitiator.class)
                        .getBean(LockProvider.class)
                        .isSameAs(provider));
    }

    @Test
    void an_application_needs_none_of_the_optional_libraries() {
        application
                .withClassLoader(new FilteredClassLoader(
                        "org.springframework.integration",
                        "org.springframework.boot.health",
                        "net.javacrumbs.shedlock",
                        "io.micrometer.core"))
                .run(context -> assertThat(context).hasNotFailed().hasSingleBean(HoldfastClient.class));
    }
}
