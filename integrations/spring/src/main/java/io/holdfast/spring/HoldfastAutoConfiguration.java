package io.holdfast.spring;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.client.observe.OpenTelemetryObserver;
import io.holdfast.shedlock.HoldfastLockProvider;
import io.micrometer.core.instrument.MeterRegistry;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.metrics.MeterProvider;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.LockProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Creates the client and what the libraries on the class path can use of it. Each bean can be replaced by one of the
 * application.
 */
@AutoConfiguration(
        afterName = "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration")
@EnableConfigurationProperties(HoldfastProperties.class)
public final class HoldfastAutoConfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(HoldfastAutoConfiguration.class);

    /** Called by Spring. */
    public HoldfastAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    HoldfastClient holdfastClient(
            HoldfastProperties properties, ObjectProvider<ClientObserver> observers, Environment environment) {
        boolean usesTls = usesTls(properties.tls(), Binder.get(environment));
        ClientBuilder builder = HoldfastClient.builder()
                .endpoints(properties.endpoints())
                .clusterIdentity(properties.clusterIdentity())
                .timeout(properties.timeout())
                .allowUnencryptedToken(properties.allowUnencryptedToken())
                .namespace(properties.namespace());
        if (properties.accessToken() != null) {
            builder.accessToken(properties.accessToken());
        }
        if (properties.accessTokenFile() != null) {
            builder.accessTokenFile(properties.accessTokenFile());
        }
        HoldfastProperties.Tls tls = properties.tls();
        if (usesTls) {
            builder.tls(new ClientTls(
                    Optional.ofNullable(tls.ca()),
                    Optional.ofNullable(tls.certificate()),
                    Optional.ofNullable(tls.key())));
        }
        observers.orderedStream().forEach(builder::observer);
        return builder.build();
    }

    /** It waits for all locks of the client, so the registries below have no destroy method. */
    @Bean
    static ReleasesBeforeClose holdfastReleasesBeforeClose() {
        return new ReleasesBeforeClose();
    }

    /** {@return whether to encrypt connections} Fails if a property under {@code holdfast.tls} is unknown. */
    private static boolean usesTls(HoldfastProperties.Tls tls, Binder binder) {
        var unused = binder.bind(
                "holdfast.tls",
                Bindable.of(HoldfastProperties.Tls.class),
                new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter()));
        if (tls.enabled()
                && Boolean.FALSE.equals(
                        binder.bind("holdfast.tls.enabled", Boolean.class).orElse(true))) {
            LOG.warn(
                    "holdfast.tls.enabled is false, so the files under holdfast.tls are ignored and nothing is encrypted");
            return false;
        }
        return tls.enabled();
    }

    /** For applications with Micrometer. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    @ConditionalOnBean(MeterRegistry.class)
    static class Metrics {
        @Bean
        @ConditionalOnMissingBean
        MicrometerObserver holdfastMetrics(MeterRegistry registry) {
            return new MicrometerObserver(registry);
        }
    }

    /** For applications with OpenTelemetry. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(OpenTelemetry.class)
    static class Traces {
        /**
         * Creates the observer for OpenTelemetry. Without a unique {@code OpenTelemetry} bean, it uses the global
         * instance, which the Java agent sets. If there is a {@code MicrometerObserver}, this observer records only
         * traces, so that no metric is recorded twice.
         */
        @Bean
        @ConditionalOnMissingBean
        OpenTelemetryObserver holdfastTraces(ObjectProvider<OpenTelemetry> beans, ListableBeanFactory factory) {
            OpenTelemetry telemetry = beans.getIfUnique(GlobalOpenTelemetry::getOrNoop);
            boolean isMeasured = factory.getBeanNamesForType(MicrometerObserver.class).length > 0;
            return new OpenTelemetryObserver(
                    telemetry.getTracerProvider(), isMeasured ? MeterProvider.noop() : telemetry.getMeterProvider());
        }
    }

    /** For applications with the health endpoint of Spring Boot. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    static class ClusterHealth {
        @Bean
        @ConditionalOnMissingBean(name = "holdfastHealthIndicator")
        @ConditionalOnEnabledHealthIndicator("holdfast")
        HealthIndicator holdfastHealthIndicator(HoldfastClient client) {
            return new AbstractHealthIndicator("The Holdfast cluster does not answer, or refuses the credentials") {
                @Override
                protected void doHealthCheck(Health.Builder health) throws InterruptedException {
                    // This call needs a leader, a majority of the nodes and valid credentials, but no permission.
                    client.admin().members();
                    health.up();
                }
            };
        }
    }

    /** For applications with ShedLock. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockProvider.class)
    static class ScheduledJobs {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        HoldfastLockProvider holdfastLockProvider(HoldfastClient client) {
            return new HoldfastLockProvider(client);
        }

        @Bean
        @ConditionalOnClass(name = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock")
        static BeanPostProcessor holdfastJobResults() {
            return new ScheduledJobResults();
        }
    }

    /** For applications with Spring Integration. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    static class Registry {
        @Bean(destroyMethod = "")
        @ConditionalOnMissingBean(LockRegistry.class)
        HoldfastLockRegistry holdfastLockRegistry(HoldfastClient client, HoldfastProperties properties) {
            return new HoldfastLockRegistry(client, properties.registry().ttl(), RenewalTerms.PLAIN);
        }
    }

    /** For candidates for a role. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    @ConditionalOnProperty("holdfast.leader.role")
    static class LeaderElection {
        private final String candidateId = UUID.randomUUID().toString();

        /**
         * Interrupts a leader that loses its lock, so that it resigns before there can be another one. Not for other
         * beans.
         */
        @Bean(defaultCandidate = false, destroyMethod = "")
        HoldfastLockRegistry holdfastLeaderLocks(HoldfastClient client, HoldfastProperties properties) {
            String value = properties.leader().value();
            return new HoldfastLockRegistry(
                    client,
                    properties.registry().ttl(),
                    RenewalTerms.PLAIN.interruptingHolder(),
                    value.isEmpty() ? candidateId : value);
        }

        /** Publishes {@code OnGrantedEvent} and {@code OnRevokedEvent}. */
        @Bean
        @ConditionalOnMissingBean
        LockRegistryLeaderInitiator holdfastLeaderInitiator(
                @Qualifier("holdfastLeaderLocks") HoldfastLockRegistry locks, HoldfastProperties properties) {
            return new LockRegistryLeaderInitiator(
                    locks, new DefaultCandidate(candidateId, properties.leader().role()));
        }
    }
}
