package io.holdfast.shedlock;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Owner;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.testing.RealHoldfast;
import io.holdfast.v1.CheckTokenResponse;
import io.holdfast.v1.RenewResponse;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** The cluster executes requests, but its responses do not arrive, or too late. */
@Timeout(60)
class LostResponseIT {
    private static final LockConfiguration JOB = new LockConfiguration(Instant.EPOCH, "job", ofMinutes(10), ZERO);

    private final RealHoldfast holdfast = RealHoldfast.start();
    private final OneWayConnection connection = new OneWayConnection(holdfast.endpoint());
    private final HoldfastClient client = HoldfastClient.builder()
            .endpoints(List.of(holdfast.endpoint()))
            .timeout(ofSeconds(2))
            .ports(new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), connection, Runnable::run))
            .build();
    private final HoldfastLockProvider provider = new HoldfastLockProvider(client);

    @AfterEach
    void close() {
        client.close();
        holdfast.close();
    }

    /** Tries until the lock is granted: on a busy machine, the node can need longer than the client's timeout. */
    private SimpleLock lock() {
        Optional<SimpleLock> lock = Optional.empty();
        while (lock.isEmpty()) {
            lock = provider.lock(JOB);
        }
        return lock.get();
    }

    @Test
    void a_lock_that_was_granted_without_an_answer_is_released_by_the_next_run() throws InterruptedException {
        lock().unlock(); // the client is connected
        connection.losesResponses = true;
        assertThat(provider.lock(JOB)).isEmpty();
        assertThat(holdfast.client().get("job", false)).isPresent();

        connection.losesResponses = false;
        lock().unlock(); // otherwise it would be locked for 10 minutes
    }

    @Test
    void an_extension_is_repeated_until_a_node_answers() throws Exception {
        SimpleLock running = lock();
        CompletableFuture<?> timedOut = logged("is not extended yet");
        connection.losesResponses = true;
        CompletableFuture<Optional<SimpleLock>> extended =
                CompletableFuture.supplyAsync(() -> running.extend(ofMinutes(10), ZERO));

        CompletableFuture.anyOf(timedOut, extended).get();
        assertThat(extended).isNotDone();
        connection.losesResponses = false;

        assertThat(extended.get()).isPresent();
    }

    @Test
    void a_shortened_lock_is_found_although_the_response_was_lost() throws Exception {
        awaitHandOffs();
        SimpleLock running = lock();
        long token = HoldfastLockProvider.currentToken();
        CountDownLatch handedOff = new CountDownLatch(1);
        connection.beforeResponse = response -> {
            if (handedOff.getCount() > 0 && tokenInCluster() != token) {
                connection.losesResponses = true;
                handedOff.countDown();
            }
        };
        CompletableFuture<Optional<SimpleLock>> extended =
                CompletableFuture.supplyAsync(() -> running.extend(ofMinutes(2), ZERO));
        var unused = extended.whenComplete((lock, failure) -> handedOff.countDown());
        handedOff.await();
        CompletableFuture.anyOf(logged("is not extended yet"), extended).get();
        assertThat(extended).isNotDone();

        connection.losesResponses = false;

        SimpleLock shortened = extended.get().orElseThrow();
        assertThat(HoldfastLockProvider.currentToken())
                .isEqualTo(tokenInCluster())
                .isGreaterThan(token);
        shortened.unlock();
        assertThat(holdfast.client().get("job", false)).isEmpty();
    }

    @Test
    void the_new_token_of_a_shortened_lock_does_not_interrupt_its_job() throws InterruptedException {
        awaitHandOffs();
        SimpleLock shortened = lock().extend(ofMinutes(2), ZERO).orElseThrow();
        // The provider has acted on a check for a revocation when the next one is answered.
        CountDownLatch checks = new CountDownLatch(2);
        connection.beforeResponse = response -> {
            if (response instanceof CheckTokenResponse) {
                checks.countDown();
            }
        };

        assertThatNoException().isThrownBy(checks::await);
        shortened.unlock();
    }

    @Test
    void a_revocation_that_arrives_during_a_shorter_extension_ends_the_lock() throws Exception {
        awaitHandOffs();
        // The provider interrupts the thread of a revoked job, which therefore is not that of the test.
        SimpleLock running = CompletableFuture.supplyAsync(this::lock, job -> new Thread(job).start())
                .get();
        long token = tokenInCluster();
        connection.beforeResponse = response -> {
            if (response instanceof RenewResponse) {
                connection.beforeResponse = later -> {};
                revoke(token);
            }
        };

        Optional<SimpleLock> extended = running.extend(ofMinutes(2), ZERO);

        // On a busy machine the renewal can time out. Its repetition then shows the notice, and the lock keeps it.
        assertThat(holdfast.client().get("job", false).stream().flatMap(it -> it.holders().stream()))
                .hasSize(extended.isPresent() ? 1 : 0)
                .allSatisfy(holder -> assertThat(holder.notice()).isPresent());
        extended.ifPresent(SimpleLock::unlock);
    }

    private void revoke(long token) {
        try {
            holdfast.client().holds().revoke("job", token, ofMinutes(1), "repair", "");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** A new cluster needs a moment to reach the feature level of hand-offs. */
    private void awaitHandOffs() throws InterruptedException {
        while (true) {
            try {
                var unused = holdfast.client()
                        .holds()
                        .handOff("free", Owner.random(), OptionalLong.empty(), Owner.random(), ofSeconds(1), "");
                return;
            } catch (HoldfastException.FeatureLevelTooLow e) {
                Thread.sleep(20);
            }
        }
    }

    private long tokenInCluster() {
        try {
            return holdfast.client()
                    .get("job", false)
                    .orElseThrow()
                    .holders()
                    .get(0)
                    .token();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void a_job_does_not_start_if_its_lease_is_over_when_the_response_arrives() {
        lock().unlock(); // the client is connected
        connection.delayMillis = 300;

        assertThat(provider.lock(new LockConfiguration(Instant.EPOCH, "job", ofMillis(200), ZERO)))
                .isEmpty();
    }

    /** {@return a future that completes when the provider logs a text} */
    private static CompletableFuture<?> logged(String text) {
        CompletableFuture<ILoggingEvent> logged = new CompletableFuture<>();
        Logger logger = (Logger) LoggerFactory.getLogger(HoldfastLockProvider.class);
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getMessage().contains(text)) {
                    logger.detachAppender(this);
                    logged.complete(event);
                }
            }
        };
        appender.start();
        logger.addAppender(appender);
        return logged;
    }

    /** A connection to a node. It can lose or delay what the node sends. */
    private static final class OneWayConnection implements Endpoints, ClientInterceptor {
        private final ManagedChannel channel;
        volatile boolean losesResponses;
        volatile long delayMillis;
        volatile Consumer<Object> beforeResponse = response -> {};

        OneWayConnection(String endpoint) {
            channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
        }

        @Override
        public Channel to(String endpoint) {
            return ClientInterceptors.intercept(channel, this);
        }

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    super.start(
                            new SimpleForwardingClientCallListener<>(listener) {
                                @Override
                                public void onMessage(R message) {
                                    LockSupport.parkNanos(ofMillis(delayMillis).toNanos());
                                    beforeResponse.accept(message);
                                    if (!losesResponses) {
                                        super.onMessage(message);
                                    }
                                }

                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    super.onClose(losesResponses ? Status.UNAVAILABLE : status, trailers);
                                }
                            },
                            headers);
                }
            };
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
