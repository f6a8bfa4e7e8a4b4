package io.holdfast.spring;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.shedlock.HoldfastLockProvider;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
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
    /** Called by Spring. */
    public HoldfastAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    HoldfastClient holdfastClient(HoldfastProperties properties, ObjectProvider<ClientObserver> observers) {
        ClientBuilder builder = HoldfastClient.builder()
                .endpoints(properties.endpoints())
                .timeout(properties.timeout())
                .namespace(properties.namespace());
        if (properties.accessToken() != null) {
            builder.accessToken(properties.accessToken());
        }
        HoldfastProperties.Tls tls = properties.tls();
        if (tls.enabled()) {
            builder.tls(new ClientTls(
                    Optional.ofNullable(tls.ca()),
                    Optional.ofNullable(tls.certificate()),
                    Optional.ofNullable(tls.key())));
        }
        observers.orderedStream().forEach(builder::observer);
        return builder.build();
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

    /** For applications with Spring Boot's health endpoint. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    static class ClusterHealth {
        /** Reads any lock, which needs a leader and a majority of the nodes. */
        @Bean
        @ConditionalOnMissingBean(name = "holdfastHealthIndicator")
        @ConditionalOnEnabledHealthIndicator("holdfast")
        HealthIndicator holdfastHealthIndicator(HoldfastClient client) {
            return new AbstractHealthIndicator("The Holdfast cluster does not answer") {
                @Override
                protected void doHealthCheck(Health.Builder health) throws InterruptedException {
                    client.get("health", false);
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
    }

    /** For applications with Spring Integration. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    static class Integration {
        @Bean
        @ConditionalOnMissingBean(LockRegistry.class)
        HoldfastLockRegistry holdfastLockRegistry(HoldfastClient client, HoldfastProperties properties) {
            return new HoldfastLockRegistry(client, properties.registry().ttl(), RenewalTerms.PLAIN);
        }

        /**
         * Interrupts a leader that loses its lock, so that it resigns before there can be another one. Not for other
         * beans.
         */
        @Bean(defaultCandidate = false)
        @ConditionalOnProperty("holdfast.leader.role")
        HoldfastLockRegistry holdfastLeaderLocks(HoldfastClient client, HoldfastProperties properties) {
            return new HoldfastLockRegistry(
                    client, properties.registry().ttl(), RenewalTerms.PLAIN.interruptingHolder());
        }

        /** Publishes {@code OnGrantedEvent} and {@code OnRevokedEvent}. */
        @Bean
        @ConditionalOnMissingBean
        @ConditionalOnProperty("holdfast.leader.role")
        LockRegistryLeaderInitiator holdfastLeaderInitiator(
                @Qualifier("holdfastLeaderLocks") HoldfastLockRegistry locks, HoldfastProperties properties) {
            return new LockRegistryLeaderInitiator(
                    locks,
                    new DefaultCandidate(
                            UUID.randomUUID().toString(), properties.leader().role()));
        }
    }
}
