package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockEvent;
import io.holdfast.client.Owner;
import io.holdfast.client.TokenCheck;
import io.holdfast.testing.RealHoldfast;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/** Two applications are candidates for a role. */
@Timeout(120)
class LeaderElectionIT {
    private final RealHoldfast holdfast = RealHoldfast.start();
    private final HoldfastClient client = holdfast.client();
    private final ConfigurableApplicationContext first = startCandidate();

    /** Records the events of an application, with the fencing token of its leadership. */
    @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
    static class Candidate {
        final List<AbstractLeaderEvent> events = new CopyOnWriteArrayList<>();
        volatile long token;

        private final HoldfastLockRegistry registry;

        Candidate(HoldfastLockRegistry registry) {
            this.registry = registry;
        }

        @EventListener
        void on(AbstractLeaderEvent event) {
            if (event instanceof OnGrantedEvent) {
                token = registry.obtain(event.getRole()).token();
            }
            events.add(event);
        }
    }

    private ConfigurableApplicationContext startCandidate(String... more) {
        SpringApplication application = new SpringApplication(Candidate.class);
        application.setRegisterShutdownHook(false);
        return application.run(Stream.concat(
                        Stream.of("--holdfast.endpoints=" + holdfast.endpoint(), "--holdfast.leader.role=reports"),
                        Stream.of(more))
                .toArray(String[]::new));
    }

    private static Candidate candidate(ConfigurableApplicationContext application) {
        return application.getBean(Candidate.class);
    }

    private static void awaitLast(ConfigurableApplicationContext application, Class<?> event) {
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            List<AbstractLeaderEvent> events = candidate(application).events;
            return !events.isEmpty() && event.isInstance(events.get(events.size() - 1));
        });
    }

    @AfterEach
    void close() {
        first.close();
        holdfast.close();
    }

    @Test
    void the_next_candidate_leads_when_the_leader_ends() throws InterruptedException {
        awaitLast(first, OnGrantedEvent.class);
        try (ConfigurableApplicationContext second = startCandidate()) {
            Candidate former = candidate(first);
            first.close();
            awaitLast(second, OnGrantedEvent.class);

            assertThat(client.inspect().history("reports", 100).events())
                    .as("the old leader has released its lock, and has not let it expire")
                    .anyMatch(event -> event.kind() == LockEvent.Kind.RELEASED && event.token() == former.token);
            assertThat(candidate(second).token).isGreaterThan(former.token);
        }
    }

    @Test
    void a_leader_that_loses_its_lock_is_revoked() throws InterruptedException {
        awaitLast(first, OnGrantedEvent.class);
        Holder leader = client.get("reports", false).orElseThrow().holders().get(0);
        assertThat(leader.token()).isEqualTo(candidate(first).token);

        client.release("reports", new Owner.OneShot(leader.owner()), OptionalLong.of(leader.token()));

        await().atMost(Duration.ofSeconds(60))
                .until(() -> candidate(first).events.stream().anyMatch(OnRevokedEvent.class::isInstance));
    }

    @Test
    void a_leader_resigns_at_the_notice_of_a_revocation() throws InterruptedException {
        awaitLast(first, OnGrantedEvent.class);
        long token = candidate(first).token;

        await().atMost(Duration.ofSeconds(60))
                .ignoreException(HoldfastException.FeatureLevelTooLow.class)
                .untilAsserted(() -> client.holds().revoke("reports", token, Duration.ofHours(1), "repair", "ops"));

        await().atMost(Duration.ofSeconds(60))
                .until(() -> candidate(first).events.stream().anyMatch(OnRevokedEvent.class::isInstance));
        await().atMost(Duration.ofSeconds(60))
                .until(() -> !(client.check("reports", token) instanceof TokenCheck.Current));
    }

    @Test
    void the_leader_publishes_a_value() throws InterruptedException {
        awaitLast(first, OnGrantedEvent.class);
        assertThat(publishedValue()).isNotEmpty();

        try (ConfigurableApplicationContext second = startCandidate("--holdfast.leader.value=shop-2:8080")) {
            first.close();
            awaitLast(second, OnGrantedEvent.class);

            assertThat(publishedValue()).isEqualTo("shop-2:8080");
        }
    }

    private String publishedValue() throws InterruptedException {
        return client.get("reports", false)
                .orElseThrow()
                .holders()
                .get(0)
                .terms()
                .value();
    }

    @Test
    void a_leader_can_resign() {
        awaitLast(first, OnGrantedEvent.class);
        candidate(first).events.get(0).getContext().yield();

        await().atMost(Duration.ofSeconds(60))
                .until(() -> candidate(first).events.stream().anyMatch(OnRevokedEvent.class::isInstance));
    }
}
