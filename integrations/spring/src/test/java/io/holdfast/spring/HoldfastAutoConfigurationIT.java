package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import io.holdfast.client.JobResult;
import io.holdfast.client.PermissionInfo;
import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.server.tls.CertificateAuthority;
import io.holdfast.shedlock.HoldfastLockProvider;
import io.holdfast.testing.InMemoryHoldfast;
import io.holdfast.testing.RealHoldfast;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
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

    /**
     * The advice that is not ShedLock's stands for a transaction, whose commit can fail after the method has returned.
     */
    @Configuration(proxyBeanMethods = false)
    @EnableSchedulerLock(defaultLockAtMostFor = "1m")
    static class ScheduledWork {
        @Bean
        Report report() {
            return new Report();
        }

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor commit() {
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
                var unused = call.proceed();
                throw new UnsupportedOperationException("commit");
            });
            advisor.setMappedName("writeAndCommit");
            return advisor;
        }
    }

    static class Report {
        @SchedulerLock(name = "report")
        public void write(Runnable work) {
            work.run();
        }

        @SchedulerLock(name = "report")
        public void writeAndCommit() {}
    }

    @Test
    void a_scheduled_method_has_failed_if_it_throws_and_has_succeeded_if_it_returns() {
        application
                .withPropertyValues("holdfast.namespace=jobs")
                .withUserConfiguration(ScheduledWork.class)
                .run(context -> {
                    Report report = context.getBean(Report.class);
                    report.write(() -> {});
                    assertThatThrownBy(report::writeAndCommit).hasMessage("commit");
                    assertThatThrownBy(() -> report.write(() -> {
                                throw new IllegalStateException("secret");
                            }))
                            .hasMessage("secret");

                    JobInfo job = holdfast.client().jobs().get("jobs/report").orElseThrow();
                    assertThat(job.runs())
                            .extracting(JobInfo.Run::result)
                            .containsExactly(JobResult.EXCEPTION, JobResult.EXCEPTION, JobResult.SUCCESS);
                    assertThat(job.errorOutput()).isEqualTo("java.lang.IllegalStateException");
                    assertThat(context.getBean(HoldfastClient.class)
                                    .jobs()
                                    .get("report")
                                    .orElseThrow()
                                    .lock())
                            .isEqualTo("report");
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
    void the_health_works_with_a_cluster_in_memory() {
        try (InMemoryHoldfast inMemory = InMemoryHoldfast.start()) {
            application
                    .withBean(HoldfastClient.class, inMemory::client)
                    .run(context -> assertThat(status(context)).isEqualTo(Status.UP));
        }
    }

    @Test
    void the_health_needs_valid_credentials_but_no_permission(@TempDir Path folder) throws Exception {
        Path token = folder.resolve("token");
        try (RealHoldfast guarded = RealHoldfast.start()) {
            AccessAdmin access = guarded.client().admin().access();
            await().atMost(Duration.ofSeconds(30))
                    .ignoreException(HoldfastException.FeatureLevelTooLow.class)
                    .untilAsserted(() -> access.setPermissions("ops", List.of(PermissionInfo.parse("admin"))));
            access.addToken("ops");
            access.setPermissions("shop", List.of(PermissionInfo.parse("acquire=orders/")));
            Files.writeString(token, access.addToken("shop"));
            access.require(true);
            ApplicationContextRunner shop = application.withPropertyValues("holdfast.endpoints=" + guarded.endpoint());

            shop.withPropertyValues("holdfast.access-token-file=" + token)
                    .run(context -> assertThat(status(context)).isEqualTo(Status.UP));
            shop.withPropertyValues("holdfast.access-token=not-a-token-of-this-cluster")
                    .run(context -> assertThat(status(context)).isEqualTo(Status.DOWN));
        }
    }

    @Test
    void an_authority_switches_tls_on(@TempDir Path folder) throws IOException {
        CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));

        application
                .withPropertyValues("holdfast.tls.ca=" + folder.resolve("ca.pem"), "holdfast.timeout=500ms")
                .run(context ->
                        assertThat(status(context)).as("the node has no TLS").isEqualTo(Status.DOWN));
    }

    @Test
    void a_profile_can_switch_tls_off_although_files_are_set() {
        application
                .withPropertyValues("holdfast.tls.enabled=false", "holdfast.tls.ca=/no/such/ca.pem")
                .run(context -> assertThat(status(context)).isEqualTo(Status.UP));
    }

    @Test
    void settings_that_would_be_ignored_are_refused() {
        assertRefused("holdfast.tls.ca-file", "holdfast.tls.ca-file=/ca.pem");
        assertRefused("go together", "holdfast.tls.key=/shop.key");
        assertRefused("cannot read a TLS file", "holdfast.tls.ca=/no/such/ca.pem");
        assertRefused("both set", "holdfast.access-token=0123456789abcdef", "holdfast.access-token-file=/token");
        assertRefused(
                "cannot read the access token in /no/such/token: the file does not exist",
                "holdfast.access-token-file=/no/such/token");
        assertRefused("4097 bytes", "holdfast.leader.role=reports", "holdfast.leader.value=" + "x".repeat(4097));
    }

    private void assertRefused(String message, String... properties) {
        application
                .withPropertyValues(properties)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
    }

    @Test
    void the_expiry_of_unused_locks_leaves_a_held_lock_alone() {
        application.run(context -> {
            ExpirableLockRegistry<?> locks = context.getBean(ExpirableLockRegistry.class);
            Lock lock = locks.obtain("orders/43");
            lock.lock();
            try {
                locks.expireUnusedOlderThan(0);

                assertThat(holdfast.client().get("orders/43", false)).isPresent();
            } finally {
                lock.unlock();
            }
            assertThat(holdfast.client().get("orders/43", false)).isEmpty();
        });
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
