package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.testing.RealHoldfast;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** An application ends while a job runs. */
@Timeout(120)
class ShutdownIT {
    private final RealHoldfast holdfast = RealHoldfast.start();

    @EnableAutoConfiguration
    @EnableScheduling
    @EnableSchedulerLock(defaultLockAtMostFor = "10m")
    static class Worker {
        @Value("${job.millis}")
        private long millis;

        @Scheduled(fixedDelay = 3_600_000)
        @SchedulerLock(name = "job")
        public void work() throws InterruptedException {
            Thread.sleep(millis);
        }
    }

    @AfterEach
    void close() {
        holdfast.close();
    }

    /** Starts the application, ends it while the job runs, and tells whether the job is still locked. */
    private boolean isLockedAfterEnd(String... settings) throws InterruptedException {
        SpringApplication application = new SpringApplication(Worker.class);
        application.setDefaultProperties(Map.of("holdfast.endpoints", holdfast.endpoint()));
        try (ConfigurableApplicationContext running = application.run(settings)) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> holdfast.client().get("job", false).isPresent());
        }
        return holdfast.client().get("job", false).isPresent();
    }

    @Test
    void a_job_ends_and_releases_its_lock_before_the_application_ends() throws InterruptedException {
        assertThat(isLockedAfterEnd("--job.millis=2000")).isFalse();
    }

    @Test
    void a_job_that_is_interrupted_releases_its_lock() throws InterruptedException {
        assertThat(isLockedAfterEnd("--job.millis=3600000", "--spring.lifecycle.timeout-per-shutdown-phase=1s"))
                .isFalse();
    }

    @EnableAutoConfiguration
    static class Empty {}

    @Test
    void a_lock_of_the_client_is_released_before_the_client_is_closed() throws InterruptedException {
        SpringApplication application = new SpringApplication(Empty.class);
        application.setDefaultProperties(Map.of("holdfast.endpoints", holdfast.endpoint()));
        ConfigurableApplicationContext running = application.run();
        HeldLock lock = running.getBean(HoldfastClient.class)
                .locks()
                .hold(LockRequest.of("work").withTtl(Duration.ofMinutes(10)));
        Thread shutdown = Thread.ofPlatform().start(running::close);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> !shutdown.isAlive()
                        || Stream.of(shutdown.getStackTrace())
                                .anyMatch(it -> it.getMethodName().equals("awaitReleases")));

        lock.close();
        shutdown.join();

        assertThat(holdfast.client().get("work", false)).isEmpty();
    }
}
