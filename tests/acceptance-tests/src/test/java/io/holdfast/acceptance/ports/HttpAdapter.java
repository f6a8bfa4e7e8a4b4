package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** The HTTP client of the JDK, used as docs/developers/http.md describes, with an owner for each lock. */
final class HttpAdapter implements PortAdapter {
    @Override
    public String bindKey() {
        return "http";
    }

    @Override
    public String title() {
        return "HTTP";
    }

    @Override
    public Map<PortRule, String> exceptions() {
        return Map.of(PortRule.OWN_ID, "There are no gates, because the answer to an acquire says who holds the lock");
    }

    @Override
    public PortProgram connect(Login login) {
        return new Program(login);
    }

    private static final class Program implements PortProgram {
        private static final ObjectMapper JSON = new ObjectMapper();
        private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
        private static final int OK = 200;
        private static final int VALUE_BYTES = 4_000;
        private static final int LARGE_LOCKS = 15;

        private final Login login;
        private final HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .build();
        private final List<RenewalLoop> renewals = new CopyOnWriteArrayList<>();
        private final AtomicInteger events = new AtomicInteger();
        private volatile boolean isClosed;

        Program(Login login) {
            this.login = login;
        }

        private HttpRequest.Builder request(String path) {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create("http://" + login.address() + "/v1/" + path));
            return login.principal().isEmpty() ? request : request.header("Authorization", "Bearer " + login.token());
        }

        private HttpRequest change(String path, Map<String, ?> body) throws IOException {
            return request(path)
                    .header("Content-Type", "application/json")
                    .header("Idempotency-Key", UUID.randomUUID().toString())
                    .POST(HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(body)))
                    .build();
        }

        /** Repeats a request until it has a response, which can be an error or the answer in a refusal. */
        private JsonNode send(HttpRequest request) throws IOException, InterruptedException {
            while (true) {
                try {
                    JsonNode body = JSON.readTree(
                            http.send(request, BodyHandlers.ofByteArray()).body());
                    return body.has("answer") ? body.get("answer") : body;
                } catch (IOException e) {
                    if (isClosed) {
                        throw e;
                    }
                    Thread.sleep(RETRY_PAUSE);
                }
            }
        }

        private static JsonNode checked(JsonNode response) {
            if (response.path("status").asInt(OK) != OK) {
                throw new IllegalStateException(response.toString());
            }
            return response;
        }

        private JsonNode post(String path, Map<String, ?> body) throws IOException, InterruptedException {
            return checked(send(change(path, body)));
        }

        private JsonNode get(String path) throws IOException, InterruptedException {
            return checked(send(request(path).build()));
        }

        private HttpRequest acquire(String name, String value, String wait) throws IOException {
            String owner = UUID.randomUUID().toString();
            return change(
                    "lock/acquire",
                    Map.of(
                            "name",
                            name,
                            "owner",
                            owner,
                            "ttlMs",
                            login.ttl().toMillis(),
                            "value",
                            value,
                            "wait",
                            wait));
        }

        @Override
        public Optional<Holding> tryLock(String name) throws IOException, InterruptedException {
            return Optional.ofNullable(checked(send(acquire(name, "", "0s"))).get("granted"))
                    .map(Held::new);
        }

        @Override
        public Holding lock(String name, String value) throws IOException, InterruptedException {
            HttpRequest request = acquire(name, value, "forever");
            JsonNode response = send(request);
            while (response.has("waiting") || response.path("canRetry").asBoolean()) {
                Thread.sleep(RETRY_PAUSE);
                response = send(request);
            }
            return new Held(checked(response).required("granted"));
        }

        private final class Held implements Holding {
            private final String name;
            private final String owner;
            private final long token;
            private final RenewalLoop renewal;

            Held(JsonNode granted) {
                name = granted.path("name").asText();
                owner = granted.at("/owner/id").asText();
                token = granted.path("token").asLong();
                Map<String, ?> hold = Map.of("name", name, "owner", owner);
                renewal = new RenewalLoop(
                        login.ttl(), () -> post("lock/renew", hold).has("renewed"));
                renewals.add(renewal);
            }

            @Override
            public long token() {
                return token;
            }

            @Override
            public boolean isLost() {
                return renewal.isLost();
            }

            @Override
            public void proclaim(String value) throws IOException, InterruptedException {
                post("lock/proclaim", Map.of("name", name, "owner", owner, "value", value));
            }

            @Override
            public void release() throws IOException, InterruptedException {
                renewal.close();
                post("lock/release", Map.of("name", name, "owner", owner));
            }

            @Override
            public void closeElsewhere(Login tool) throws IOException, InterruptedException {
                try (Program other = new Program(tool)) {
                    other.post("lock/release", Map.of("name", name, "owner", owner));
                }
            }
        }

        @Override
        public String leader(String name) throws IOException, InterruptedException {
            return get("lock?name=" + name).at("/lock/holders/0/terms/value").asText();
        }

        @Override
        public Takeover takeOver(String name) throws IOException, InterruptedException {
            JsonNode first = checked(send(acquire(name, "", "0s"))).required("granted");
            JsonNode second = post(
                    "lock/hand-off",
                    Map.of("name", name, "owner", first.path("owner"), "to", Map.of("id", "successor"), "ttl", "1m"));
            return new Takeover(
                    first.path("token").asLong(), second.at("/handedOff/token").asLong());
        }

        @Override
        public void probe(String name) throws IOException, InterruptedException {
            for (String path : List.of(
                    "lock?name=",
                    "locks?prefix=",
                    "lock/check?token=1&name=",
                    "lock/history?name=",
                    "lock/past-holders?agoMs=1&name=")) {
                get(path + name);
            }
            for (String path : List.of("lock/renew", "lock/release")) {
                send(change(path, Map.of("name", name, "owner", "another owner")));
            }
        }

        @Override
        public Callable<?> storeLargeValue(String name) throws IOException, InterruptedException {
            for (int i = 0; i < LARGE_LOCKS; i++) {
                checked(send(change(
                        "lock/acquire",
                        Map.of(
                                "name",
                                name + "/" + i,
                                "owner",
                                "large",
                                "ttl",
                                "1m",
                                "value",
                                "x".repeat(VALUE_BYTES)))));
            }
            // The client of the JDK cannot pipeline requests.
            String request = "GET /v1/locks?prefix=" + name + " HTTP/1.1\r\nHost: " + login.address()
                    + (login.principal().isEmpty() ? "" : "\r\nAuthorization: Bearer " + login.token()) + "\r\n\r\n";
            Socket socket = new Socket(login.host(), login.port());
            Thread.startVirtualThread(new FutureTask<>(() -> {
                try (socket) {
                    return socket.getInputStream().transferTo(OutputStream.nullOutputStream());
                }
            }));
            return () -> {
                socket.getOutputStream().write(request.getBytes(US_ASCII));
                return socket;
            };
        }

        @Override
        public void subscribe(String name) {
            Thread.startVirtualThread(new FutureTask<>(() -> {
                http.send(request("events?name=" + name).build(), BodyHandlers.ofLines())
                        .body()
                        .filter(line -> line.startsWith("data:") && line.contains(name))
                        .forEach(line -> events.incrementAndGet());
                return name;
            }));
        }

        @Override
        public int events() {
            return events.get();
        }

        @Override
        public void close() {
            isClosed = true;
            renewals.forEach(RenewalLoop::close);
            http.shutdownNow();
        }
    }
}
