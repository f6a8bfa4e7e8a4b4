package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.port.NodeMemory;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.proposer.NoAnswerException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the HTTP port does with requests that are invalid, too large, too slow or from other sites. */
class HttpPortTest {
    private static final String CLOSE = "Connection: close\r\n";
    private static final int MAX_CONNECTIONS = 80;
    private static final int MAX_BODY = 256 << 10;
    private static final String RELEASE = "{\"owner\": {\"id\": \"A\"}, \"name\": \"a\"}";

    private static final int MAX_UNSENT = 32 << 20;

    @TempDir
    Path folder;

    private Duration requestTimeout = Duration.ofMinutes(5);
    private final PortSecurity plain = TestPort.withMemory(MAX_UNSENT);
    private final NodeMemory unsent = plain.limits().memory();
    private final List<Thread> callThreads = new CopyOnWriteArrayList<>();
    private TestPort grpc;
    private HttpPort port;

    @BeforeEach
    void open() throws IOException {
        open(plain);
    }

    private void open(PortSecurity security) throws IOException {
        grpc = TestPort.leading(security);
        Health health =
                new Health("n1", false, Optional.empty(), List.of(new Trouble(Trouble.Kind.NO_LEADER, "no leader")));
        port = HttpPort.start(
                new HttpPort.Options(new HostPort("127.0.0.1", 0), MAX_CONNECTIONS, MAX_BODY, requestTimeout),
                grpc.services.local().stream()
                        .map(service -> ServerInterceptors.intercept(service, new ThreadRecorder()))
                        .toList(),
                new StatusPages(new NodeMetrics(), () -> health, () -> ""),
                security);
    }

    private final class ThreadRecorder implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            callThreads.add(Thread.currentThread());
            return next.startCall(call, headers);
        }
    }

    /** Only the tests of the request timeout have a short one, so that the others do not depend on speed. */
    private void reopenWithTimeout(Duration timeout) throws IOException {
        close();
        requestTimeout = timeout;
        open();
    }

    @AfterEach
    void close() {
        port.close();
        grpc.close();
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(8 << 10);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port.port()));
        socket.setSoTimeout(20_000);
        return socket;
    }

    /** Sends bytes on a new connection, and returns what arrives until the server closes it. */
    private String send(String request) throws IOException {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private String get(String path, String... headers) throws IOException {
        String host = String.join("\r\n", headers).contains("Host: ") ? "" : "Host: localhost:" + port.port() + "\r\n";
        return send("GET " + path + " HTTP/1.1\r\n" + host + "Connection: close\r\n" + String.join("\r\n", headers)
                + (headers.length > 0 ? "\r\n" : "") + "\r\n");
    }

    private String post(String path, String body, String... headers) throws IOException {
        return send("POST " + path + " HTTP/1.1\r\nHost: localhost:" + port.port() + "\r\nConnection: close\r\n"
                + String.join("\r\n", headers) + (headers.length > 0 ? "\r\n" : "") + "Content-Length: "
                + body.getBytes(UTF_8).length + "\r\n\r\n" + body);
    }

    @Test
    void several_requests_on_one_connection_are_answered_in_their_order() throws IOException {
        String first = "GET /v1/lock?name=a HTTP/1.1\r\nHost: localhost\r\n\r\n";
        String last = "GET /v1/lock?name= HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

        String answers = send(first + "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" + first.repeat(50) + last);

        assertThat(answers.split("HTTP/1.1 ", -1))
                .hasSize(54)
                .satisfies(it -> assertThat(it[1]).startsWith("200 OK"))
                .satisfies(it -> assertThat(it[2]).startsWith("503 Service Unavailable"))
                .satisfies(it -> assertThat(it[52]).startsWith("200 OK"))
                .satisfies(it -> assertThat(it[53]).startsWith("400 Bad Request"));
    }

    @Test
    void a_large_request_is_not_started_by_a_thread_that_serves_connections() throws IOException {
        String large = RELEASE + " ".repeat(MessageJson.MAX_QUICK_BYTES);
        assertThat(post("/v1/lock/release", large, "Content-Type: application/json"))
                .startsWith("HTTP/1.1 409 ");

        assertThat(callThreads).hasSize(1);
        assertThat(port.threads()).noneMatch(it -> it.inEventLoop(callThreads.getFirst()));
    }

    private static String largeRelease(String json) {
        String body = " ".repeat(MAX_BODY - json.length()) + json;
        return "POST /v1/lock/release HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @Test
    void large_requests_are_answered_in_their_order_like_small_ones() throws IOException {
        String last = "GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

        String answers = send(largeRelease(RELEASE) + largeRelease("{\"nome\": \"a\"}") + largeRelease("{}") + last);

        assertThat(answers.split("HTTP/1.1 ", -1))
                .hasSize(5)
                .satisfies(it -> assertThat(it[1]).startsWith("409 Conflict"))
                .satisfies(it -> assertThat(it[2]).startsWith("400 ").contains("INVALID_FIELD", "nome"))
                .satisfies(it -> assertThat(it[3]).startsWith("400 ").contains("INVALID_FIELD", "owner"))
                .satisfies(it -> assertThat(it[4]).startsWith("503 "));
    }

    @Test
    @Tag("slow")
    void large_requests_of_clients_that_have_gone_do_not_count_for_the_limit() throws IOException {
        // Together they are several times the limit for unanswered requests. Each takes long to parse.
        String json = "{\"name\": [" + "1,".repeat(MAX_BODY / 2 - 20) + "1]}";
        for (int i = 0; i < 300; i++) {
            try (Socket socket = connect()) {
                socket.getOutputStream().write(largeRelease(json).getBytes(UTF_8));
            } catch (SocketException e) {
                // The limit for connections is reached for a moment.
            }
        }
        String last = "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> send(largeRelease(RELEASE) + last).startsWith("HTTP/1.1 409 "));
    }

    @Test
    void a_request_that_is_too_large_is_refused_with_the_limit() throws IOException {
        assertThat(get("/v1/lock?name=" + "a".repeat(9_000)))
                .startsWith("HTTP/1.1 414 ")
                .contains("at most 8192 bytes");
        assertThat(get("/v1/lock?name=a", "X-Long: " + "a".repeat(20_000)))
                .startsWith("HTTP/1.1 431 ")
                .contains("at most 16384 bytes");
        String long1 = "X: " + "a".repeat(50) + "\r\n";
        assertThat(get("/v1/lock?name=a", long1.repeat(1_000).strip())).startsWith("HTTP/1.1 431 ");
        assertThat(post("/v1/lock/release", " ".repeat(3 << 20), "Content-Type: application/json"))
                .startsWith("HTTP/1.1 413 ")
                .contains("REQUEST_TOO_LARGE", "at most 262144 bytes");
        String head = "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
        String part = "1000\r\n" + " ".repeat(0x1000) + "\r\n";
        assertThat(send(head + "Transfer-Encoding: chunked\r\n\r\n" + part.repeat(100)))
                .startsWith("HTTP/1.1 413 ");
        assertThat(send(head + "Expect: 100-continue\r\nContent-Length: 99999999\r\n\r\n"))
                .startsWith("HTTP/1.1 413 ")
                .contains("at most 262144 bytes");
        assertThat(grpc.store.commandCount()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\r\n\r\nnonsense\r\n\r\n",
                "GET\r\n\r\n",
                "GET / HTTP/1.1\r\nno colon\r\n\r\n",
                "GET /v1/lock?name=%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
                "GET /v1/lock?name=%E9 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
                "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n",
                "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n{}",
                "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n",
            })
    void data_that_is_not_an_http_request_is_refused(String bytes) throws IOException {
        assertThat(send(bytes)).startsWith("HTTP/1.1 400 ").contains("application/problem+json");
    }

    @Test
    void a_grpc_client_learns_that_it_needs_another_port() throws IOException {
        assertThat(send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))
                .startsWith("HTTP/1.1 505 ")
                .contains("gRPC clients need the client port");
    }

    @Test
    void a_slow_sender_is_refused_and_an_idle_client_stays_connected() throws Exception {
        reopenWithTimeout(Duration.ofMillis(700));
        try (Socket idle = connect()) {
            assertThat(send("GET /readyz HTTP/1.1\r\nHost: local")).startsWith("HTTP/1.1 408 ");
            assertThat(send("POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\n{"))
                    .startsWith("HTTP/1.1 408 ")
                    .contains("within 700 ms");
            idle.getOutputStream().write("GET /livez HTTP/1.0\r\n\r\n".getBytes(UTF_8));
            assertThat(new String(idle.getInputStream().readAllBytes(), UTF_8)).startsWith("HTTP/1.1 200 OK");
        }
    }

    @Test
    @Tag("slow")
    void requests_that_are_not_complete_have_a_limit_together() throws IOException {
        reopenWithTimeout(Duration.ofSeconds(5));
        unsent.add(MAX_UNSENT / 2 - 10 * MAX_BODY);
        List<Socket> senders = new ArrayList<>();
        String head = "POST /v1/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + MAX_BODY + "\r\n\r\n";
        byte[] part = (head + " ".repeat(MAX_BODY - 1)).getBytes(UTF_8);
        for (int i = 0; i < 70; i++) {
            senders.add(connect());
            senders.getLast().getOutputStream().write(part);
        }
        await().until(() -> {
            int answered = 0;
            for (Socket sender : senders) {
                answered += sender.getInputStream().available();
            }
            return answered > 0;
        });
        assertThat(get("/livez")).as("a small request, such as a renewal").startsWith("HTTP/1.1 200 ");
        try (Socket known = connect()) {
            write(known, change("lock/release", RELEASE));
            assertThat(readThrough(known, "}\n")).startsWith("HTTP/1.1 409 ");
            write(known, change("lock/release", " ".repeat(64 << 10) + RELEASE));
            assertThat(readThrough(known, "}\n"))
                    .as("a request as large as a list of renewals")
                    .startsWith("HTTP/1.1 409 ");
        }

        int refused = 0;
        for (Socket sender : senders) {
            String answer = new String(sender.getInputStream().readAllBytes(), UTF_8);
            assertThat(answer).containsAnyOf("HTTP/1.1 408 ", "HTTP/1.1 503 ");
            refused += answer.contains("OVERLOADED") ? 1 : 0;
            sender.close();
        }

        assertThat(refused).isPositive();
        assertThat(get("/livez")).startsWith("HTTP/1.1 200 ");
    }

    @Test
    void connections_above_the_limit_are_closed() throws IOException {
        Socket[] sockets = new Socket[MAX_CONNECTIONS];
        for (int i = 0; i < MAX_CONNECTIONS; i++) {
            sockets[i] = connect();
        }
        try (Socket excess = connect()) {
            assertThat(excess.getInputStream().read()).isEqualTo(-1);
        }
        sockets[0].close();
        await().atMost(Duration.ofSeconds(30)).until(this::isServed);
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private boolean isServed() {
        try {
            return get("/livez").startsWith("HTTP/1.1 200");
        } catch (IOException e) {
            return false; // the limit is still reached
        }
    }

    @ParameterizedTest
    @CsvSource({
        "cross-site, '', 403",
        "same-site, '', 403",
        "cross-site, http://localhost:PORT, 403",
        "same-origin, http://evil.example, 403",
        "'', http://evil.example, 403",
        "'', 'null', 403",
        "'', https://localhost, 403",
        "same-origin, http://localhost:PORT, 200",
        "none, '', 200",
        "'', http://localhost:PORT, 200",
        "'', '', 200",
    })
    void only_pages_of_the_node_itself_can_use_the_api_in_a_browser(String site, String origin, int status)
            throws IOException {
        String[] headers = {
            "Content-Type: application/json",
            site.isEmpty() ? "X-None: 1" : "Sec-Fetch-Site: " + site,
            origin.isEmpty() ? "X-None: 2" : "Origin: " + origin.replace("PORT", Integer.toString(port.port()))
        };

        assertThat(post("/v1/lock/release", RELEASE, headers)).startsWith("HTTP/1.1 " + (status == 200 ? 409 : status));
        assertThat(get("/v1/locks", headers)).startsWith("HTTP/1.1 " + status);
        assertThat(get("/metrics", headers)).startsWith("HTTP/1.1 " + status);
        assertThat(grpc.store.commandCount()).isEqualTo(status == 200 ? 1 : 0);
        assertThat(get("/v1/locks", headers)).doesNotContainIgnoringCase("access-control-allow");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "X-None: 1",
                "Content-Type: text/plain",
                "Content-Type: application/x-www-form-urlencoded",
                "Content-Type: multipart/form-data",
                "Content-Type: application/json-seq",
            })
    void a_change_needs_the_content_type_of_json(String header) throws IOException {
        assertThat(post("/v1/lock/release", RELEASE, header)).startsWith("HTTP/1.1 415 ");
        assertThat(grpc.store.commandCount()).isZero();
        assertThat(post("/v1/lock/release", RELEASE, "Content-Type: application/JSON; charset=utf-8"))
                .startsWith("HTTP/1.1 409 ");
    }

    @ParameterizedTest
    @CsvSource({
        "localhost, 200",
        "localhost:1234, 200",
        "LocalHost:1234, 200",
        "127.0.0.1:7431, 200",
        "[::1]:7431, 200",
        "evil.example, 403",
        "evil.example:7431, 403",
        "127.0.0.1.evil.example, 403",
        "localhost.evil.example, 403",
    })
    void a_name_that_another_site_can_point_to_this_machine_is_refused(String host, int status) throws IOException {
        assertThat(get("/v1/locks", "Host: " + host)).startsWith("HTTP/1.1 " + status);
        assertThat(get("/metrics", "Host: " + host)).startsWith("HTTP/1.1 " + status);
        assertThat(get("/livez", "Host: " + host))
                .as("the health is for any name")
                .startsWith("HTTP/1.1 200");
    }

    @Test
    void another_method_or_path_is_refused() throws IOException {
        assertThat(get("/v1/lock/release")).startsWith("HTTP/1.1 405 ").containsIgnoringCase("allow: POST");
        assertThat(post("/v1/locks", "{}", "Content-Type: application/json"))
                .startsWith("HTTP/1.1 405 ")
                .containsIgnoringCase("allow: GET");
        assertThat(send("OPTIONS /v1/lock/release HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 405 ");
        for (String path : List.of("/v1", "/v1/locks/", "/../secret.txt", "/%2e%2e/x.txt", "/.git/config", "//x.txt")) {
            assertThat(get(path)).as(path).startsWith("HTTP/1.1 404 ");
        }
    }

    @Test
    void a_token_is_needed_for_data_but_not_for_health() throws IOException {
        close();
        String token = "a-token-0123456789";
        AccessTokens tokens = AccessTokens.in(Files.writeString(folder.resolve("tokens"), token));
        open(PortSecurity.plain(new AccessControl(Optional.of(tokens), AuditLog.NONE)));

        for (String path : List.of("/v1/locks", "/v1/events?prefix=", "/v1/backup", "/metrics")) {
            assertThat(get(path)).as(path).startsWith("HTTP/1.1 401 ").contains("ACCESS_DENIED");
            assertThat(get(path, "Authorization: Bearer wrong")).as(path).startsWith("HTTP/1.1 401 ");
        }
        assertThat(get("/v1/locks", "Authorization: Bearer " + token)).startsWith("HTTP/1.1 200 ");
        assertThat(get("/metrics", "Authorization: Bearer " + token)).startsWith("HTTP/1.1 200 ");
        assertThat(get("/readyz")).startsWith("HTTP/1.1 503 ").contains("\"kind\":\"NO_LEADER\"");
        assertThat(get("/livez")).startsWith("HTTP/1.1 200 ").contains("\"kind\":\"NO_LEADER\"");
    }

    @Test
    void a_client_that_does_not_read_its_events_is_disconnected_with_a_reason() throws Exception {
        try (Socket socket = connect()) {
            socket.getOutputStream()
                    .write("GET /v1/events?prefix= HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
            InputStream in = socket.getInputStream();
            assertThat(in.read()).isEqualTo('H');
            Event event = new Event.Queued(
                    new LockName("n".repeat(512)), new LeaseOwner.OneShot("A"), "me", HoldMode.EXCLUSIVE);
            for (int i = 1; i < 100_000 && grpc.hub.watcherCount() > 0; i++) {
                grpc.hub.onApplied(new Applied(new Position(i, 0), List.of(), List.of(event)));
                Thread.onSpinWait();
            }
            String received = new String(in.readNBytes(100 << 20), UTF_8);

            assertThat(received.substring(received.lastIndexOf("event: ")))
                    .startsWith("event: error\ndata: {\"type\":\"/errors#WATCH_TOO_SLOW\"");
        }
    }

    private static String change(String path, String body, String... headers) {
        return "POST /v1/" + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + String.join("", headers) + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private static String acquire(String name, String... headers) {
        return change(
                "lock/acquire",
                "{\"owner\": {\"id\": \"A\"}, \"name\": \"" + name + "\", \"ttlMs\": 9000, \"waitMs\": 9000}",
                headers);
    }

    private static void write(Socket socket, String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(UTF_8));
    }

    /** Reads up to and including a text. */
    private static String readThrough(Socket socket, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end) < 0) {
            int next = socket.getInputStream().read();
            assertThat(next).as("after %s", text).isNotNegative();
            text.append((char) next);
        }
        return text.toString();
    }

    /** Takes locks whose list has this many times 50 KB. */
    private void holdLargeValues(int sets) throws IOException {
        var unused = grpc.store.submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        for (int set = 0; set < sets; set++) {
            String prefix = "{\"terms\": {\"value\": \"" + "x".repeat(4_096) + "\"}, \"name\": \"" + set + "/";
            String wants =
                    IntStream.range(0, 12).mapToObj(i -> prefix + i + "\"}").collect(Collectors.joining(","));
            assertThat(send(change(
                            "locks/acquire",
                            "{\"owner\": {\"id\": \"A\"}, \"ttlMs\": 9000, \"wants\": [" + wants + "]}",
                            CLOSE)))
                    .contains("granted");
        }
    }

    @Test
    @Tag("slow")
    void the_next_request_starts_only_when_the_client_has_read_the_previous_answer() throws Exception {
        holdLargeValues(8);
        int commands = grpc.store.commandCount();
        String list = "GET /v1/locks HTTP/1.1\r\nHost: localhost\r\n\r\n";
        try (Socket slow = connect()) {
            write(slow, list.repeat(40) + acquire("last", CLOSE));
            // Another client needs longer for more requests, so the first one would be finished by now.
            assertThat(send(list.repeat(59) + "GET /livez HTTP/1.1\r\nHost: localhost\r\n" + CLOSE + "\r\n"))
                    .contains("NO_LEADER");
            assertThat(grpc.store.commandCount()).isEqualTo(commands);

            assertThat(new String(slow.getInputStream().readAllBytes(), UTF_8).split("HTTP/1.1 200 ", -1))
                    .hasSize(42);
        }
    }

    /** {@return the accounts of connections that fill the memory together, although each has little of it} */
    private List<NodeMemory.Account> fillMemory(int freeBytes) {
        int each = 16 << 10;
        List<NodeMemory.Account> others = IntStream.range(0, (MAX_UNSENT - freeBytes) / each)
                .mapToObj(i -> unsent.open(() -> {}))
                .toList();
        others.forEach(it -> it.add(each));
        return others;
    }

    @Test
    void a_large_answer_is_refused_while_memory_is_full_and_a_small_one_is_not() throws IOException {
        holdLargeValues(2);
        List<NodeMemory.Account> others = fillMemory(32 << 10);

        assertThat(get("/v1/locks")).startsWith("HTTP/1.1 503 ");
        assertThat(get("/v1/lock?name=free")).startsWith("HTTP/1.1 200 ");
        assertThat(others).noneMatch(NodeMemory.Account::isClosed);
    }

    @Test
    @Tag("slow")
    void unread_answers_count_until_the_limit_closes_their_connection() throws IOException {
        holdLargeValues(8);
        LongAdder closed = plain.limits().counts(ClientLimits.Port.HTTP).tooSlow();
        long closedBefore = closed.sum();
        try (Socket slow = connect()) {
            write(slow, "GET /v1/locks HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(500));

            await().atMost(Duration.ofMinutes(1)).until(() -> {
                if (unsent.bytes() > 100_000) {
                    fillMemory(0).forEach(NodeMemory.Account::close);
                }
                return closed.sum() > closedBefore;
            });

            // A request that is being executed keeps its reservation until it ends.
            await().atMost(Duration.ofMinutes(1)).until(() -> unsent.bytes() == 0);
            assertThat(get("/v1/locks")).startsWith("HTTP/1.1 200 ");
        }
    }

    @Test
    void one_idempotency_key_can_be_used_for_different_sets() throws IOException {
        var unused = grpc.store.submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        String key = "Idempotency-Key: same\r\n";
        for (String name : List.of("a", "b")) {
            String wants = "{\"owner\": {\"id\": \"A\"}, \"ttlMs\": 9000, \"wants\": [{\"name\": \"" + name
                    + "\"}, {\"name\": \"" + name + "2\"}]}";
            assertThat(send(change("locks/acquire", wants, key, CLOSE))).contains("granted", "\"name\":\"" + name);
        }
        for (String name : List.of("a", "b")) {
            send(change(
                    "locks/release",
                    "{\"owner\": {\"id\": \"A\"}, \"names\": [\"" + name + "\", \"" + name + "2\"]}",
                    key,
                    CLOSE));
        }

        assertThat(get("/v1/locks")).startsWith("HTTP/1.1 200 ").doesNotContain("holders");
    }

    @Test
    void the_refusal_of_a_later_request_is_not_sent_as_the_answer_to_a_waiting_one() throws IOException {
        var unused = grpc.store.answerNextLater();

        assertThat(send(acquire("a") + "POST /v1/lock/release HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"
                        + "Content-Length: 99999999\r\n\r\n"))
                .isEmpty();
    }

    @Test
    void a_request_after_the_last_one_is_not_executed() throws IOException {
        assertThat(send(acquire("a", CLOSE) + acquire("b")).split("HTTP/1.1 ", -1))
                .hasSize(2);

        assertThat(get("/v1/locks")).contains("\"name\":\"a\"").doesNotContain("\"name\":\"b\"");
    }

    @Test
    void the_target_can_be_a_whole_url_whose_host_counts() throws IOException {
        String rest = "/v1/lock?name=a HTTP/1.1\r\nHost: localhost\r\n" + CLOSE + "\r\n";

        assertThat(send("GET http://localhost" + rest)).startsWith("HTTP/1.1 200 ");
        assertThat(send("GET http://other.example" + rest)).isEqualTo(get("/v1/lock?name=a", "Host: other.example"));
    }

    @Test
    void a_client_of_http_1_0_gets_no_chunks() throws IOException {
        try (Socket socket = connect()) {
            write(socket, "GET /v1/events?prefix= HTTP/1.0\r\nHost: localhost\r\n\r\n");

            assertThat(readThrough(socket, "id: ")).doesNotContain("chunked").endsWith("\r\n\r\nid: ");
        }
    }

    @Test
    void a_request_with_a_length_and_chunks_is_refused_and_ends_the_connection() throws IOException {
        String ambiguous = change("lock/release", "0\r\n\r\n", "Transfer-Encoding: chunked\r\n");

        assertThat(send(ambiguous + acquire("a", CLOSE)))
                .startsWith("HTTP/1.1 400 ")
                .contains("excludes Content-Length");
        assertThat(grpc.store.commandCount()).isZero();
    }

    @Test
    void a_client_that_closes_its_sending_side_gets_its_answers() throws Exception {
        var answer = grpc.store.answerNextLater();
        try (Socket socket = connect()) {
            write(socket, change("lock/release", RELEASE));
            socket.shutdownOutput();
            await().until(() -> grpc.store.commandCount() == 1);
            get("/livez");
            answer.completeExceptionally(new NoAnswerException(NoAnswerException.Why.OVERLOADED, "test"));

            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
                    .contains("OVERLOADED");
        }
    }

    @Test
    void a_client_that_may_have_gone_stops_waiting_for_a_lock() throws Exception {
        var unused = grpc.store.answerNextLater();
        try (Socket socket = connect()) {
            write(socket, acquire("a"));
            socket.shutdownOutput();

            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void the_answer_to_head_has_no_body() throws IOException {
        String answers =
                send("HEAD /livez HTTP/1.1\r\nHost: localhost\r\n\r\nGET /livez HTTP/1.1\r\nHost: localhost\r\n" + CLOSE
                        + "\r\n");

        assertThat(answers).contains("\r\n\r\nHTTP/1.1 200 ").containsOnlyOnce("NO_LEADER");
    }

    @Test
    void a_stream_that_resumes_within_an_entry_does_not_move_the_id_back() throws IOException {
        Event event = new Event.Queued(new LockName("a"), new LeaseOwner.OneShot("A"), "me", HoldMode.EXCLUSIVE);
        grpc.hub.onApplied(new Applied(new Position(1, 0), List.of(), List.of()));
        grpc.hub.onApplied(new Applied(new Position(7, 0), List.of(), List.of(event, event, event)));
        try (Socket socket = connect()) {
            write(socket, "GET /v1/events?prefix= HTTP/1.1\r\nHost: localhost\r\nLast-Event-ID: 7.1\r\n\r\n");

            assertThat(readThrough(socket, "event: lock").lines().filter(line -> line.startsWith("id: ")))
                    .containsExactly("id: 7.1", "id: 7.2");
        }
    }
}
