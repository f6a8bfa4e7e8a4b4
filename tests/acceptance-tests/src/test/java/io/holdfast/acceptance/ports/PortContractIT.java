package io.holdfast.acceptance.ports;

import static io.holdfast.acceptance.ports.PortScenarios.MAX_WAIT;
import static io.holdfast.acceptance.ports.PortScenarios.all;
import static io.holdfast.acceptance.ports.PortScenarios.atPort;
import static io.holdfast.acceptance.ports.PortScenarios.await;
import static io.holdfast.acceptance.ports.PortScenarios.eachPair;
import static io.holdfast.acceptance.ports.PortScenarios.eachPort;
import static io.holdfast.acceptance.ports.PortScenarios.eachPortBut;
import static io.holdfast.acceptance.ports.PortScenarios.forEachPort;
import static io.holdfast.acceptance.ports.PortScenarios.inBackground;
import static io.holdfast.acceptance.ports.PortScenarios.result;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.StatusRuntimeException;
import io.holdfast.acceptance.ports.PortAdapter.Login;
import io.holdfast.acceptance.ports.PortProgram.Holding;
import io.holdfast.acceptance.ports.PortScenarios.PairScenario;
import io.holdfast.acceptance.ports.PortScenarios.Preparation;
import io.holdfast.acceptance.ports.PortScenarios.Step;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockInfo;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.PrincipalInfo;
import io.holdfast.client.TokenCheck;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.GetLockRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * States each {@link PortRule} once, and runs it at every port with access tokens. The ports run at the same time,
 * because most scenarios wait for a lease.
 */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock("port-contract") // the ten nodes of this class and its subclass would overload a small machine
class PortContractIT {

    private static final Duration MAX_WAKE_UP = Duration.ofSeconds(2);

    /** For scenarios that last longer than a lease. */
    private static final Duration SHORT_TTL = Duration.ofSeconds(8);

    private static final Duration LONG_TTL = Duration.ofSeconds(40);

    /** With the defaults, a busy machine can make the outcome of a request unknown. */
    private static final String SLOW_ELECTIONS = "raft:\n  election-timeout-min: 2s\n  election-timeout-max: 4s\n";

    private static final int REQUESTS_PER_SECOND = 20;
    private static final String[] PERMISSIONS = {
        "acquire=orders/",
        "watch=orders/",
        "acquire=redisson_unlock_latch:{orders/",
        "acquire=redisson_lock_queue:{orders/",
        "acquire=redisson_lock_timeout:{orders/",
        "acquire=redisson_lock_alive:{orders/",
        "acquire=redisson_lock_token:{orders/"
    };
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private final List<ProtectedCluster> clusters = new CopyOnWriteArrayList<>();

    private ProtectedCluster three;

    /** For scenarios with a {@link Relay}, or which stop the whole cluster. */
    private ProtectedCluster single;

    private ProtectedCluster rateLimited;

    private final List<AutoCloseable> opened = new CopyOnWriteArrayList<>();

    /** They are closed after the programs, which need them to close their sessions. */
    private final List<Relay> relays = new CopyOnWriteArrayList<>();

    boolean usesCertificates() {
        return false;
    }

    @BeforeAll
    void start(@TempDir Path folder) {
        String tls = usesCertificates() ? RealCluster.WITH_CLIENT_CERTIFICATES : "";
        // On a busy machine, a node that starts needs more than the default to catch up.
        three = start(folder.resolve("three"), 3, tls + "requests:\n  leader-wait: 30s\n");
        single = start(folder.resolve("single"), 1, tls + "audit:\n  file: audit.log\n");
        rateLimited = start(
                folder.resolve("limited"),
                1,
                tls + "clients:\n  max-requests-per-second: " + REQUESTS_PER_SECOND + "\n");
    }

    private ProtectedCluster start(Path folder, int nodes, String settings) {
        ProtectedCluster cluster = ProtectedCluster.start(folder, nodes, SLOW_ELECTIONS + settings);
        clusters.add(cluster);
        return cluster;
    }

    @AfterAll
    void stop() {
        assertAll(clusters.stream().map(cluster -> cluster::close));
    }

    @AfterEach
    void closePrograms() throws Exception {
        List<Future<?>> closing = new ArrayList<>();
        opened.forEach(it -> closing.add(inBackground(() -> {
            it.close();
            return it;
        })));
        for (Future<?> each : closing) {
            result(each);
        }
        for (Relay relay : relays) {
            relay.close();
        }
        opened.clear();
        relays.clear();
    }

    @TestFactory
    List<DynamicTest> one_name_is_one_lock() throws Exception {
        Map<PortAdapter, PortProgram> firsts = forEachPort(port -> connect(port, login(three, port, LONG_TTL)));
        Map<PortAdapter, PortProgram> seconds = forEachPort(port -> connect(port, login(three, port, LONG_TTL)));
        return all(
                eachPair(PortRule.EXCLUSION, PortRule.EXCLUSION, (from, to) -> {
                    String name = freshName();
                    Holding first = atPort(firsts, from).tryLock(name).orElseThrow();
                    assertThat(atPort(seconds, to).tryLock(name))
                            .as("a second holder")
                            .isEmpty();
                    Future<Holding> second = waiting(three, to, atPort(seconds, to), name, "");
                    assertThat(second).isNotDone();

                    first.release();
                    assertThat(result(second).token()).isGreaterThan(first.token());
                    assertThat(atPort(firsts, from).tryLock(name))
                            .as("a second holder")
                            .isEmpty();
                }),
                eachPort(PortRule.TAKEOVER, port -> {
                    String name = freshName();
                    PortProgram.Takeover tokens = atPort(firsts, port).takeOver(name);

                    assertThat(tokens.after()).isGreaterThan(tokens.before());
                    assertThat(isCurrent(three, name, tokens.before()))
                            .as("the old token is current")
                            .isFalse();
                    assertThat(isCurrent(three, name, tokens.after()))
                            .as("the new token is current")
                            .isTrue();
                }),
                eachPort(PortRule.CHECK, port -> {
                    String name = freshName();
                    Holding atOnce = atPort(firsts, port).tryLock(name).orElseThrow();
                    assertThat(isCurrent(three, name, atOnce.token())).isTrue();
                    atOnce.release();
                    assertThat(isCurrent(three, name, atOnce.token())).isFalse();

                    Grant other = grant(three, LockRequest.of(name));
                    Future<Holding> waiter = waiting(three, port, atPort(firsts, port), name, "");
                    var unused = three.operator().release(other);
                    Holding afterWait = result(waiter);
                    assertThat(isCurrent(three, name, afterWait.token())).isTrue();
                    afterWait.release();
                    assertThat(isCurrent(three, name, afterWait.token())).isFalse();
                }),
                eachPort(PortRule.LONG_LEASE, port -> {
                    String name = freshName();
                    Holding held = connect(port, login(single, port, Duration.ofDays(35)))
                            .tryLock(name)
                            .orElseThrow();

                    assertThat(single.operator()
                                    .get(name, false)
                                    .orElseThrow()
                                    .holders()
                                    .getFirst()
                                    .remaining())
                            .isBetween(Duration.ofDays(34), Duration.ofDays(35));
                    assertThat(held.isLost()).as("the program has given up").isFalse();
                    held.release();
                    assertThat(isCurrent(single, name, held.token())).isFalse();
                }),
                eachPair(PortRule.VALUE_PUBLISHED, PortRule.VALUE_SEEN, (from, to) -> {
                    String name = freshName();
                    Holding leader = atPort(firsts, from).lock(name, "host-a:1");
                    Future<Holding> successor = waiting(three, from, atPort(firsts, from), name, "host-b:1");
                    PortProgram observer = atPort(seconds, to);
                    var unused = waiting(three, to, observer, name, "observer");
                    assertThat(observer.leader(name)).isEqualTo("host-a:1");

                    leader.proclaim("host-a:2");
                    assertThat(observer.leader(name)).isEqualTo("host-a:2");

                    leader.release();
                    result(successor);
                    assertThat(observer.leader(name)).isEqualTo("host-b:1");
                }),
                eachPair(PortRule.VALUE_PUBLISHED, PortRule.OWN_ID, (from, to) -> {
                    String name = freshName();
                    // A leader of the same protocol needs no gate, so another protocol leads then.
                    Holding leader = atPort(firsts, from.equals(to) ? PortAdapter.ALL.getFirst() : from)
                            .lock(name, "10.0.0.5");
                    PortProgram contender = atPort(seconds, to);
                    var unused = waiting(three, to, contender, name, "10.0.0.5");
                    assertThat(contender.leader(name)).startsWith("holdfast:");

                    leader.proclaim("10.0.0.6");
                    leader.proclaim("10.0.0.5");
                    assertThat(contender.leader(name)).startsWith("holdfast:");
                }));
    }

    @TestFactory
    List<DynamicTest> quiet_clients_are_not_forgotten() throws Exception {
        Preparation<PortProgram> connected = port -> {
            PortProgram program = connect(port, login(three, port, LONG_TTL));
            program.lockWithLibrary(freshName()).close();
            return program;
        };
        Map<PortAdapter, PortProgram> holders = forEachPort(connected);
        Map<PortAdapter, PortProgram> waiters = forEachPort(connected);
        List<Library> redissonLocks = furtherRedissonLocks();
        return all(
                eachPair(
                        PortRule.WAKE_UP,
                        PortRule.WAKE_UP,
                        (from, to) -> assertWakesUp(atPort(holders, from), atPort(waiters, to)::lockWithLibrary)),
                eachPortBut(RedisAdapter.class, PortRule.WAKE_UP + " of Redisson's other locks", from -> {
                    for (Library waiter : redissonLocks) {
                        assertWakesUp(atPort(holders, from), waiter);
                    }
                }),
                eachPort(PortRule.RECONNECT, port -> {
                    Duration ttl = SHORT_TTL.plusSeconds(4);
                    List<NodeProcess> nodes = three.nodes().nodes();
                    Login login = login(three, nodes.getFirst(), port, ttl, PERMISSIONS);
                    Relay network = relay(port, login);
                    String name = freshName();
                    Holding held = connect(port, login.through(network)).lockAndOnlyRenew(name);

                    network.moveTo(URI.create("//" + three.address(nodes.getLast(), port.bindKey()))
                            .getPort());
                    Thread.sleep(ttl.multipliedBy(
                            2)); // the scenario: handshakes alone can keep a session for nearly so long

                    assertThat(isCurrent(three, name, held.token()))
                            .as("the store has the hold")
                            .isTrue();
                    assertThat(held.isLost()).as("the program has given up").isFalse();
                }));
    }

    /** Waits for a lock, and returns its release. */
    private interface Library {
        AutoCloseable lock(String name) throws Exception;
    }

    /** Redisson's locks wait in ways that differ between kinds and versions. */
    private List<Library> furtherRedissonLocks() throws Exception {
        assumeTrue(Files.isDirectory(RedissonVersion.OLDER_JARS), "needs an older Redisson (.ci/install-tools)");
        PortAdapter port = new RedisAdapter();
        RedissonVersion current = closedLater(RedissonVersion.current(withTls(port, login(three, port, LONG_TTL))));
        RedissonVersion older = closedLater(RedissonVersion.older(withTls(port, login(three, port, LONG_TTL))));
        return List.of(
                name -> older.lock("getFairLock", name),
                name -> older.lock("getLock", name),
                name -> current.lock("getFairLock", name),
                name -> current.lock("getFencedLock", name));
    }

    /** A busy machine can delay one attempt, but a waiter that sleeps for the lease is late in each. */
    private static void assertWakesUp(PortProgram holder, Library waiter) {
        await("a quick hand-over").until(() -> wakeUpTime(holder, waiter), it -> it.compareTo(MAX_WAKE_UP) < 0);
    }

    private static Duration wakeUpTime(PortProgram holder, Library waiter) throws Exception {
        String name = freshName();
        AutoCloseable held = holder.lockWithLibrary(name);
        Future<AutoCloseable> next = inBackground(() -> waiter.lock(name));
        assertThatThrownBy(() -> next.get(2, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        held.close();
        long released = System.nanoTime();
        AutoCloseable granted = result(next);
        Duration took = Duration.ofNanos(System.nanoTime() - released);
        granted.close();
        return took;
    }

    @TestFactory
    List<DynamicTest> each_end_of_a_hold_reaches_the_program() {
        return all(
                eachPort(PortRule.EXPIRY, port -> {
                    Login login = login(single, port, SHORT_TTL);
                    Relay network = relay(port, login);
                    reachesTheProgram(single, connect(port, login.through(network)), (name, held) -> {
                        network.stall(true);
                        await("the expiry").until(() -> !isCurrent(single, name, held.token()));
                        network.stall(false);
                    });
                }),
                eachPort(PortRule.REMOVED_CREDENTIALS, port -> {
                    Login login = login(three, port, SHORT_TTL);
                    reachesTheProgram(
                            three, connect(port, login), (name, held) -> removeCredentials(three, login.principal()));
                }),
                eachPort(PortRule.REMOVED_CREDENTIALS, port -> {
                    Login login = login(single, port, SHORT_TTL);
                    String name = freshName();
                    Grant holder = grant(single, LockRequest.of(name));
                    Future<Holding> waiter = waiting(single, port, connect(port, login), name, "");
                    opened.add(() -> waiter.cancel(true));

                    removeCredentials(single, login.principal());
                    var unused = single.operator().release(holder);

                    grant(single, LockRequest.of(name).withMaxWait(MAX_WAIT));
                    assertThat(waiter.state()).as("the waiter has got a grant").isNotEqualTo(Future.State.SUCCESS);
                }),
                usesCertificates() ? List.of() : eachPort(PortRule.EXPIRED_CREDENTIALS, this::endsWithItsToken),
                eachPort(PortRule.REVOKED_SESSION, port -> {
                    String name = freshName();
                    Holding held = connect(port, login(three, port, SHORT_TTL)).lockAndOnlyRenew(name);
                    assertThat(held.isLost()).as("lost too early").isFalse();
                    // The renewals of Holdfast's own protocols succeed and show a notice. All others must fail.
                    if (!List.of("gRPC", "HTTP").contains(port.title())) {
                        Duration grace = Duration.ofHours(1);
                        var unused = three.operator().holds().revokeWithSession(name, held.token(), grace, "stuck", "");
                        await("the program stops during the grace period").until(held::isLost);
                    }
                    var unused =
                            three.operator().holds().revokeWithSession(name, held.token(), Duration.ZERO, "stuck", "");
                    assertThat(isCurrent(three, name, held.token())).isFalse();
                    await("the program learns of the loss").until(held::isLost);
                }),
                eachPort(PortRule.CLOSED_ELSEWHERE, port -> {
                    Login login = login(three, port, SHORT_TTL);
                    reachesTheProgram(
                            three, connect(port, login), (name, held) -> held.closeElsewhere(withTls(port, login)));
                }),
                eachPort(
                        PortRule.REVOKE,
                        port -> reachesTheProgram(three, connect(port, login(three, port, SHORT_TTL)), (name, held) -> {
                            var unused = three.operator()
                                    .holds()
                                    .revokeKeepingSession(name, held.token(), Duration.ZERO, "stuck", "");
                        })));
    }

    private void endsWithItsToken(PortAdapter port) throws Exception {
        record Prepared(PortProgram program, Holding held) {}
        Login lasting = login(single, port, SHORT_TTL);
        PortProgram witness = connect(port, lasting);
        String topic = freshName();
        witness.subscribe(topic);
        // A busy machine can need longer for the preparation than the token lasts.
        for (Duration life = Duration.ofSeconds(6); ; life = life.multipliedBy(3)) {
            Instant end = Instant.now().plus(life);
            String name = freshName();
            Future<Prepared> preparation = inBackground(() -> {
                String token = single.access().addToken(lasting.principal(), end);
                PortProgram program = connect(port, lasting.withToken(token));
                program.subscribe(topic);
                awaitEvent(program, witness, topic);
                return new Prepared(program, program.tryLock(name).orElseThrow());
            });
            Prepared prepared;
            try {
                prepared = preparation.get(life.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException | ExecutionException e) {
                preparation.cancel(true);
                if (Instant.now().isBefore(end) || life.compareTo(MAX_WAIT.dividedBy(2)) > 0) {
                    throw e;
                }
                continue;
            }

            await("the end date").until(() -> Instant.now().isAfter(end));
            await("the end of the hold")
                    .until(() -> !isCurrent(single, name, prepared.held().token()));
            await("the program learns of the loss").until(prepared.held()::isLost);
            int events = prepared.program().events();
            awaitEvent(witness, witness, topic);
            awaitEvent(witness, witness, topic);
            assertThat(prepared.program().events()).as("events").isEqualTo(events);
            return;
        }
    }

    private static void reachesTheProgram(
            ProtectedCluster cluster, PortProgram program, PairScenario<String, Holding> end) throws Exception {
        String name = freshName();
        Holding held = program.tryLock(name).orElseThrow();
        assertThat(held.isLost()).as("lost too early").isFalse();

        end.run(name, held);
        await("the end of the hold").until(() -> !isCurrent(cluster, name, held.token()));
        await("the program learns of the loss").until(held::isLost);
    }

    private void removeCredentials(ProtectedCluster cluster, String principal) throws InterruptedException {
        if (usesCertificates()) {
            cluster.access().delete(principal);
            return;
        }
        for (PrincipalInfo each : cluster.access().principals()) {
            if (each.name().equals(principal)) {
                assertThat(cluster.access()
                                .removeToken(principal, each.tokens().getFirst().id()))
                        .isTrue();
            }
        }
    }

    @TestFactory
    List<DynamicTest> a_restore_reaches_the_program(@TempDir Path folder) throws Exception {
        // The backup contains the sessions and leases that outlast a lock, so their renewals can succeed afterwards.
        // Their TTL is longer than the restore.
        Map<PortAdapter, PortProgram> programs =
                forEachPort(port -> connect(port, login(single, port, SHORT_TTL.multipliedBy(2))));
        for (PortProgram program : programs.values()) {
            program.tryLock(freshName()).orElseThrow().release();
        }
        Path backup = folder.resolve("backup");
        try (OutputStream out = Files.newOutputStream(backup)) {
            var unused = single.operator().admin().backup(Optional.empty(), out, (bytes, total) -> {});
        }
        Map<PortAdapter, Holding> holds =
                forEachPort(port -> atPort(programs, port).tryLock(freshName()).orElseThrow());
        assertThat(holds.values()).noneMatch(Holding::isLost);

        NodeProcess node = single.nodes().leader();
        node.kill();
        node.restore(backup);
        single.nodes().heal();

        return eachPort(
                PortRule.RESTORE,
                port -> await("the program learns of the loss").until(atPort(holds, port)::isLost));
    }

    @TestFactory
    List<DynamicTest> nothing_else_stops_renewals() {
        return all(
                eachPort(PortRule.BACK_PRESSURE, port -> {
                    Login login = login(single, port, SHORT_TTL);
                    try (Relay network = new Relay(port, login)) {
                        PortProgram program = connect(port, login.through(network));
                        Callable<?> request = program.storeLargeValue(freshName());
                        outlastsItsTtl(single, program, () -> {
                            network.limit(1_000_000);
                            // Three times as fast as the network. All at once would measure the processor instead.
                            for (int i = 0; i < 250; i++) {
                                request.call();
                                Thread.sleep(20);
                            }
                        });
                        assertThat(network.received().length()).isGreaterThan(1_000_000);
                    }
                }),
                eachPort(PortRule.RATE_LIMIT, port -> {
                    Login login = login(rateLimited, port, SHORT_TTL);
                    PortProgram program = connect(port, login);
                    outlastsItsTtl(rateLimited, program, () -> {
                        useUpRequests(login);
                        String other = freshName();
                        repeat(Duration.ofMillis(200), () -> program.probe(other));
                    });
                }),
                eachPort(PortRule.REFUSED_RENEWAL, port -> {
                    Login login = login(single, port, SHORT_TTL, "acquire=orders/", "acquire=billing/");
                    PortProgram program = connect(port, login);
                    assertThat(program.tryLock("billing/" + port.bindKey())).isPresent();
                    outlastsItsTtl(single, program, () -> single.allow(login.principal(), PERMISSIONS));
                }));
    }

    private static void outlastsItsTtl(ProtectedCluster cluster, PortProgram program, Step disturbance)
            throws Exception {
        String name = freshName();
        Holding held = program.tryLock(name).orElseThrow();

        disturbance.run();
        Thread.sleep(SHORT_TTL.plusSeconds(2)); // the scenario: only renewals can keep the lock for so long

        assertThat(isCurrent(cluster, name, held.token()))
                .as("the store has the hold")
                .isTrue();
        assertThat(held.isLost()).as("the program has given up").isFalse();
    }

    /** The limit is for the principal, so its requests at the client port leave few for the other ports. */
    private void useUpRequests(Login login) {
        WireConnection wire = closedLater(rateLimited.nodes().leader().connect(Optional.of(login.token())));
        GetLockRequest request =
                GetLockRequest.newBuilder().setName(freshName()).build();
        AtomicBoolean isOverLimit = new AtomicBoolean();
        for (int i = 0; i < REQUESTS_PER_SECOND / 2; i++) {
            repeat(Duration.ofMillis(100), () -> {
                try {
                    var unused = wire.locks(MAX_WAIT).getLock(request);
                } catch (StatusRuntimeException e) {
                    isOverLimit.compareAndSet(
                            false, String.valueOf(e.getMessage()).contains("within a second"));
                }
            });
        }
        await("a refusal").untilTrue(isOverLimit);
    }

    @TestFactory
    List<DynamicTest> a_refused_subscription_ends_no_other() {
        return eachPort(PortRule.REFUSED_SUBSCRIPTION, port -> {
            String name = freshName();
            PortProgram subscriber = connect(port, login(rateLimited, port, LONG_TTL));
            PortProgram sender = connect(port, login(rateLimited, port, LONG_TTL));
            subscriber.subscribe(name);
            awaitEvent(subscriber, sender, name);

            subscriber.subscribe("billing/forbidden");
            for (int i = 0; i < 3 * REQUESTS_PER_SECOND; i++) {
                subscriber.subscribe(freshName());
            }

            // The first events can overtake the refusals.
            for (int i = 0; i < 3; i++) {
                awaitEvent(subscriber, sender, name);
            }
        });
    }

    private static void awaitEvent(PortProgram subscriber, PortProgram sender, String name) {
        int before = subscriber.events();
        Duration pause = Duration.ofMillis(500); // keeps the sender below the rate limit
        await("an event").pollDelay(pause).pollInterval(pause).until(() -> {
            sender.signal(name);
            return subscriber.events() > before;
        });
    }

    @TestFactory
    List<DynamicTest> a_restarted_node_fails_no_client() throws Exception {
        record Clients(Login login, Holding holder, Future<Holding> waiter) {}
        NodeProcess node = three.nodes().followers().getFirst();
        Map<PortAdapter, Clients> before = forEachPort(port -> {
            Login login = login(three, node, port, LONG_TTL, PERMISSIONS);
            String name = freshName();
            Holding holder = connect(port, login).tryLock(name).orElseThrow();
            return new Clients(login, holder, waiting(three, port, connect(port, login), name, ""));
        });

        node.terminate(MAX_WAIT);
        node.start();

        return eachPort(PortRule.RESTART, port -> {
            Clients clients = atPort(before, port);
            await("the port is open")
                    .pollInterval(Duration.ofMillis(5))
                    .ignoreExceptions()
                    .untilAsserted(() ->
                            new Socket(clients.login().host(), clients.login().port()).close());
            assertThat(connect(port, clients.login()).tryLock(freshName())).isPresent();

            assertThat(clients.holder().isLost()).as("the holder has given up").isFalse();
            assertThat(clients.waiter()).isNotDone();
            clients.holder().release();
            assertThat(result(clients.waiter()).token())
                    .isGreaterThan(clients.holder().token());
        });
    }

    @TestFactory
    List<DynamicTest> a_leaked_id_gives_no_power() {
        return eachPort(PortRule.BOUND_IDS, port -> {
            Login owner = login(single, port, LONG_TTL);
            String name = freshName();
            Holding held = connect(port, owner).tryLock(name).orElseThrow();

            // The ZooKeeper client reports no refusal when it closes a session.
            Throwable refusal = catchThrowable(() -> held.closeElsewhere(withTls(port, login(single, port, LONG_TTL))));

            assertThat(isCurrent(single, name, held.token()))
                    .as("the hold exists after %s", refusal)
                    .isTrue();
            await("the same request of the owner ends the hold")
                    .ignoreExceptions()
                    .until(() -> {
                        if (isCurrent(single, name, held.token())) {
                            held.closeElsewhere(withTls(port, owner));
                        }
                        return !isCurrent(single, name, held.token());
                    });
        });
    }

    /** Only the protocols of the ports have user names. */
    @Test
    void a_token_that_is_sent_as_the_user_name_does_not_reach_the_audit_log() throws Exception {
        if (usesCertificates()) {
            return;
        }
        Path audit = single.nodes().leader().config().resolveSibling("audit.log.0");
        for (PortAdapter port : List.of(new RedisAdapter(), new EtcdAdapter(), new ZooKeeperAdapter())) {
            Login right = login(single, port, SHORT_TTL);
            String asUser = right.token();
            String asPassword = right.principal();
            Login swapped = new Login(right.address(), false, asUser, asPassword, SHORT_TTL, Optional.empty());
            int before = Files.readString(audit, ISO_8859_1).length();

            Future<?> attempt = inBackground(() -> connect(port, swapped).tryLock(freshName()));
            opened.add(() -> attempt.cancel(true));

            String lines = await("the refusal in the audit log")
                    .until(
                            () -> Files.readString(audit, ISO_8859_1).substring(before),
                            it -> it.toLowerCase(Locale.ROOT).contains(port.bindKey() + " auth"));
            assertThat(lines).as(port.title()).doesNotContain(right.token());
        }
    }

    @TestFactory
    List<DynamicTest> ids_stay_secret() throws Exception {
        record Spy(Login login, PortProgram program, Relay network, List<Grant> planted, List<String> secrets) {}
        single.access().require(false);
        Map<PortAdapter, Spy> spies;
        try {
            spies = forEachPort(port -> {
                Login login = login(single, port, LONG_TTL);
                Relay network = relay(port, login);
                PortProgram program = connect(port, login.through(network));
                PortProgram anonymous =
                        connect(port, login.withoutPrincipal(single.certificate(RealCluster.CLIENT_NAME)));
                String owner = "secret-" + UUID.randomUUID();
                String session = single.operator().sessions().open(MAX_WAIT, "").id();
                List<Grant> planted = new ArrayList<>();
                for (Owner each : List.of(new Owner.OneShot(owner), new Owner.Session(session))) {
                    String name = freshName();
                    program.subscribe(name);
                    awaitEvent(program, anonymous, name);
                    planted.add(grant(single, LockRequest.of(name).withOwner(each)));
                    // A client without credentials may see ids, and its gate outlasts `auth enable`.
                    var unused = waiting(single, port, anonymous, name, "");
                }
                byte[] raw = HexFormat.of().parseHex(session);
                return new Spy(
                        login,
                        program,
                        network,
                        planted,
                        List.of(
                                owner,
                                session,
                                new String(raw, ISO_8859_1),
                                Base64.getEncoder().encodeToString(raw)));
            });
        } finally {
            single.access().require(true);
        }

        return eachPort(PortRule.SECRET_IDS, port -> {
            Spy spy = atPort(spies, port);
            for (Grant planted : spy.planted()) {
                assertThat(spy.program().tryLock(planted.name())).isEmpty();
                spy.program().probe(planted.name());
                // The audit log records this refusal.
                try (HoldfastClient thief = single.client(spy.login().token())) {
                    assertThatThrownBy(() -> thief.release(planted.name(), planted.owner(), OptionalLong.empty()))
                            .isInstanceOf(HoldfastException.Denied.class);
                }
                int before = spy.program().events();
                var unused = single.operator().release(planted);
                spy.program().signal(planted.name());
                await("an event").until(() -> spy.program().events() > before);
            }

            String received = spy.network().received();
            assertThat(spy.secrets())
                    .as("secrets that the program has received")
                    .noneMatch(received::contains);
            assertThat(received.contains("hidden-"))
                    .as("the program has received a pseudonym")
                    .isTrue();

            NodeProcess node = single.nodes().leader();
            String audit = await("the refusal in the audit log")
                    .until(
                            () -> Files.readString(node.config().resolveSibling("audit.log.0"), ISO_8859_1),
                            it -> it.contains(spy.planted().getLast().name()));
            assertThat(audit).doesNotContain(spy.secrets());
            assertThat(Files.readString(node.log(), ISO_8859_1))
                    .contains("is the leader now")
                    .doesNotContain(spy.secrets());
            assertThat(single.metrics(node)).contains("holdfast_grants_total").doesNotContain(spy.secrets());
        });
    }

    private static String freshName() {
        return "orders/" + UUID.randomUUID();
    }

    /** Creates a principal for one program. At three nodes, the programs take turns. */
    private static Login login(ProtectedCluster cluster, PortAdapter port, Duration ttl, String... permissions)
            throws InterruptedException {
        List<NodeProcess> nodes = cluster.nodes().nodes();
        NodeProcess node = nodes.get(NUMBERS.incrementAndGet() % nodes.size());
        return login(cluster, node, port, ttl, permissions.length == 0 ? PERMISSIONS : permissions);
    }

    private static Login login(
            ProtectedCluster cluster, NodeProcess node, PortAdapter port, Duration ttl, String... permissions)
            throws InterruptedException {
        String principal = "program-" + (1_000 + NUMBERS.incrementAndGet());
        String token = cluster.createPrincipal(principal, permissions);
        return new Login(
                cluster.address(node, port.bindKey()), false, principal, token, ttl, cluster.certificate(principal));
    }

    private PortProgram connect(PortAdapter port, Login login) throws Exception {
        return closedLater(port.connect(withTls(port, login)));
    }

    private Login withTls(PortAdapter port, Login login) throws IOException {
        return login.certificate().isPresent() ? login.through(relay(port, login)) : login;
    }

    private Relay relay(PortAdapter port, Login login) throws IOException {
        Relay relay = new Relay(port, login);
        relays.add(relay);
        return relay;
    }

    private <T extends AutoCloseable> T closedLater(T resource) {
        opened.add(resource);
        return resource;
    }

    private static Grant grant(ProtectedCluster cluster, LockRequest request) throws InterruptedException {
        return ((Acquisition.Granted) cluster.operator().acquire(request.withTtl(MAX_WAIT))).grant();
    }

    private static boolean isCurrent(ProtectedCluster cluster, String name, long token) throws InterruptedException {
        return cluster.operator().check(name, token) instanceof TokenCheck.Current;
    }

    /** Lets a program wait for a lock, and returns when it is in the queue. */
    private static Future<Holding> waiting(
            ProtectedCluster cluster, PortAdapter port, PortProgram program, String name, String value)
            throws Exception {
        Callable<Integer> waiters = () ->
                cluster.operator().get(name, false).map(LockInfo::waiterCount).orElse(0);
        int before = waiters.call();
        Future<Holding> waiter = inBackground(() -> program.lock(name, value));
        await("a place in the queue").until(() -> !port.hasQueue() || waiter.isDone() || waiters.call() > before);
        return waiter;
    }

    /** Repeats a step until the test ends, also if it fails. */
    private void repeat(Duration pause, Step step) {
        Future<?> loop = inBackground(() -> {
            while (true) {
                new FutureTask<>(() -> {
                            step.run();
                            return step;
                        })
                        .run();
                Thread.sleep(pause);
            }
        });
        opened.add(() -> loop.cancel(true));
    }
}
