package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Ended;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.Lock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What a user learns when something does not work. */
class DiagnosisTest {
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final HoldfastClient client = HoldfastClient.builder()
            .endpoints(List.of("n1:1"))
            .ports(new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), cluster, Runnable::run))
            .build();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void security_settings_that_replaced_connections_would_ignore_are_refused() {
        try (RenewalScheduler scheduler = RenewalScheduler.thread()) {
            ClientBuilder builder = HoldfastClient.builder()
                    .endpoints(List.of("n1:1"))
                    .ports(new ClientPorts(ClientClock.SYSTEM, scheduler, cluster, Runnable::run));

            assertThatThrownBy(builder.accessToken("0123456789abcdef")::build)
                    .hasMessageContaining("access_token has no effect");
            assertThatThrownBy(builder.tls(ClientTls.SYSTEM)::build).hasMessageContaining("tls has no effect");
        }
    }

    @Test
    void a_lock_without_a_label_names_user_host_process_and_application() throws Exception {
        var unused = client.acquire(LockRequest.of("a"));
        var unusedToo = client.acquire(LockRequest.of("b").withLabel("mine"));

        assertThat(cluster.acquires.get(0).getOwnerLabel())
                .startsWith("Java process " + System.getProperty("user.name") + "@")
                .contains(" " + ProcessHandle.current().pid() + " ");
        assertThat(cluster.acquires.get(1).getOwnerLabel()).isEqualTo("mine");
    }

    @Test
    void a_program_that_has_set_no_label_reads_an_empty_one_and_the_description_of_its_process() throws Exception {
        var unused = client.acquire(LockRequest.of("a"));
        String sent = cluster.acquires.get(0).getOwnerLabel();
        cluster.onGetLock = request -> GetLockResponse.newBuilder()
                .setLock(Lock.newBuilder()
                        .addHolders(FakeCluster.hold("a", FakeCluster.owner("o-1"), 7, 10_000).toBuilder()
                                .setOwnerLabel(sent)))
                .build();

        Holder holder = client.get("a", false).orElseThrow().holders().get(0);

        assertThat(holder.ownerLabel()).isEmpty();
        assertThat(holder.ownerDescription()).isEqualTo(sent).isNotEmpty();
    }

    @Test
    void a_wait_that_times_out_names_the_holder() throws Exception {
        cluster.onAcquire = request -> AcquireResponse.newBuilder()
                .setEnded(Ended.newBuilder().setHow(Ended.How.TIMED_OUT))
                .build();
        cluster.onGetLock = request -> GetLockResponse.newBuilder()
                .setLock(Lock.newBuilder()
                        .addHolders(FakeCluster.hold("a", FakeCluster.owner("o-1"), 7, 10_000).toBuilder()
                                .setOwnerLabel("Java process ann@db1 4711 nightly.jar")
                                .setHeldMs(90_000)))
                .build();

        HoldfastException.NotAcquired no = catchThrowableOfType(
                HoldfastException.NotAcquired.class,
                () -> client.locks().hold(LockRequest.of("a").withMaxWait(Duration.ofMillis(10))));

        assertThat(no)
                .hasMessage(
                        "a was not granted: TIMED_OUT, locked by Java process ann@db1 4711 nightly.jar (owner o-1) for 1m 30s,"
                                + " expires in 10.0s unless renewed, token 7");
    }

    @Test
    void a_lock_that_is_closed_after_its_client_says_that_it_stays_locked() throws Exception {
        Logger log = (Logger) await("the start of logging")
                .pollInSameThread()
                .until(() -> LoggerFactory.getLogger(HeldLock.class), Logger.class::isInstance);
        Level before = log.getLevel();
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        log.setLevel(Level.WARN);
        try {
            HeldLock held = client.locks().hold(LockRequest.of("a"));
            client.close();
            held.close();
        } finally {
            log.detachAppender(lines);
            log.setLevel(before);
        }
        assertThat(lines.list)
                .singleElement()
                .satisfies(line -> assertThat(line.getFormattedMessage())
                        .startsWith("a is not released, because the client was closed first"));
    }

    @Test
    void a_try_searches_for_a_leader_no_longer_than_it_would_wait() throws Exception {
        String nobody;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            nobody = "127.0.0.1:" + free.getLocalPort();
        }
        try (HoldfastClient alone = HoldfastClient.connect(nobody)) {
            HoldfastException.Unavailable none = catchThrowableOfType(
                    HoldfastException.Unavailable.class, () -> alone.lock("a").tryLock(1, TimeUnit.SECONDS));
            assertThat(none)
                    .as("the limit is 1 s, and not the client's timeout of 10 s")
                    .hasMessageFindingMatch("answered within (1000|\\d{1,3}) ms")
                    .hasMessageEndingWith("; see: holdfast cluster status");
            assertThat(none.mayHaveTakenEffect()).isFalse();
        }
    }

    @Test
    void an_invalid_endpoint_is_refused_with_the_limits() {
        assertThatThrownBy(() -> HoldfastClient.connect("127.0.0.1:99999"))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessage("endpoints has \"127.0.0.1:99999\"; the port must be 1 to 65535");
        try (HoldfastClient lost = HoldfastClient.connect("my_host:7400")) {
            assertThatThrownBy(() -> lost.get("a", false))
                    .isInstanceOf(HoldfastException.InvalidArgument.class)
                    .hasMessageStartingWith("\"my_host\" is not a valid host name");
        }
    }

    /** The name is too long for DNS, so no name server is asked. */
    @Test
    void an_unknown_host_is_named() {
        String host = "x".repeat(64);
        try (HoldfastClient lost = HoldfastClient.builder()
                .endpoints(List.of(host + ":7400"))
                .timeout(Duration.ofMillis(1_500))
                .build()) {
            assertThat(catchThrowableOfType(HoldfastException.Unavailable.class, () -> lost.get("a", false)))
                    .hasMessageContaining("the host name " + host + " cannot be resolved");
        }
    }

    @Test
    void a_raft_port_is_recognized_and_the_client_address_named() throws Exception {
        try (RaftPort port = new RaftPort("HOLDFAST-CLIENT 127.0.0.1:7401\n");
                HoldfastClient lost = HoldfastClient.connect(port.endpoint())) {
            assertThat(catchThrowableOfType(HoldfastException.InvalidArgument.class, () -> lost.get("a", false)))
                    .hasMessage(port.endpoint() + " is the Raft port of a node; clients use 127.0.0.1:7401");
        }
        try (RaftPort port = new RaftPort("");
                HoldfastClient lost = HoldfastClient.connect(port.endpoint())) {
            assertThat(catchThrowableOfType(HoldfastException.InvalidArgument.class, () -> lost.get("a", false)))
                    .hasMessage(port.endpoint() + " is the Raft port of a node; clients use the address under"
                            + " \"client:\" in its configuration");
        }
    }

    /** Behaves like the Raft port of a node. */
    private static final class RaftPort implements AutoCloseable {
        private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        private final String answer;

        RaftPort(String answer) throws IOException {
            this.answer = answer;
            Thread thread = new Thread(this::serve, "raft-port");
            thread.setDaemon(true);
            thread.start();
        }

        String endpoint() {
            return "127.0.0.1:" + listening.getLocalPort();
        }

        private void serve() {
            while (!listening.isClosed()) {
                try (Socket socket = listening.accept()) {
                    socket.getOutputStream().write("HFR1".getBytes(StandardCharsets.US_ASCII));
                    if (new String(socket.getInputStream().readNBytes(4), StandardCharsets.US_ASCII).equals("PRI ")) {
                        socket.getOutputStream().write(answer.getBytes(StandardCharsets.UTF_8));
                    }
                } catch (IOException e) {
                    assertThat(e).as("the client has closed its connection").isNotNull();
                }
            }
        }

        @Override
        public void close() throws IOException {
            listening.close();
        }
    }
}
