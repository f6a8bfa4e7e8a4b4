package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.server.backup.BackupReader;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The API over HTTP, at a real node. */
class HttpApiIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    @TempDir
    static Path folder;

    private static HttpNode node;
    private static String site;

    @BeforeAll
    static void start() throws Exception {
        node = new HttpNode(folder);
        site = node.site();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private record Answer(int status, String key, JsonNode body) {}

    private static Answer get(String path) throws Exception {
        return answer(HttpRequest.newBuilder(URI.create(site + path)).build());
    }

    private static Answer post(String path, String key, String body) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(site + path))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        if (!key.isEmpty()) {
            request.header("Idempotency-Key", key);
        }
        return answer(request.build());
    }

    private static Answer answer(HttpRequest request) throws Exception {
        HttpResponse<String> response = CLIENT.send(request, BodyHandlers.ofString());
        return new Answer(
                response.statusCode(),
                response.headers().firstValue("Idempotency-Key").orElse(""),
                JSON.readTree(response.body()));
    }

    private static String acquire(String owner, String name, int waitMillis) {
        return "{\"owner\": {\"id\": \"" + owner + "\"}, \"name\": \"" + name + "\", \"ttlMs\": 30000, \"waitMs\": "
                + waitMillis + "}";
    }

    @Test
    void a_change_with_the_same_key_has_one_effect() throws Exception {
        Answer first = post("/v1/lock/acquire", "key-1", acquire("A", "once", 0));
        Answer again = post("/v1/lock/acquire", "key-1", acquire("A", "once", 0));
        Answer another = post("/v1/lock/acquire", "", acquire("A", "once", 0));
        Answer ofAnother = post("/v1/lock/acquire", "key-1", acquire("B", "once", 0));

        assertThat(first.body().at("/granted/token")).isEqualTo(again.body().at("/granted/token"));
        assertThat(first.key()).isEqualTo("key-1");
        assertThat(another.body().at("/answer/notGranted/reason").textValue()).isEqualTo("OWNER_BUSY");
        assertThat(another.key()).isNotEmpty();
        assertThat(ofAnother.body().at("/answer/notGranted/holder/owner/id").textValue())
                .isEqualTo("A");
    }

    @Test
    void an_acquire_waits_and_can_be_given_up_with_its_key() throws Exception {
        post("/v1/lock/acquire", "", acquire("A", "queue", 0));
        CompletableFuture<HttpResponse<String>> waiting = CLIENT.sendAsync(
                HttpRequest.newBuilder(URI.create(site + "/v1/lock/acquire"))
                        .header("Content-Type", "application/json")
                        .header("Idempotency-Key", "wait-1")
                        .POST(HttpRequest.BodyPublishers.ofString(acquire("B", "queue", -1)))
                        .build(),
                BodyHandlers.ofString());
        while (get("/v1/lock?name=queue").body().at("/lock/waiterCount").asInt() == 0) {
            Thread.sleep(20);
        }
        assertThat(get("/v1/lock/wait?name=queue&owner.id=B")
                        .body()
                        .path("place")
                        .asInt())
                .isOne();

        Answer left = post("/v1/lock/give-up", "wait-1", "{\"owner\": {\"id\": \"B\"}, \"name\": \"queue\"}");

        assertThat(left.body().at("/ended/how").textValue()).isEqualTo("GAVE_UP");
        assertThat(JSON.readTree(waiting.join().body()).at("/answer/ended/how").textValue())
                .isEqualTo("GAVE_UP");
    }

    @Test
    void errors_are_problem_details_with_the_reason_of_grpc() throws Exception {
        HttpResponse<String> response = CLIENT.send(
                HttpRequest.newBuilder(URI.create(site + "/v1/lock?name=&maxWaiters=-1"))
                        .build(),
                BodyHandlers.ofString());
        JsonNode problem = JSON.readTree(response.body());

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(problem.path("type").textValue()).isEqualTo("/errors#INVALID_FIELD");
        assertThat(problem.path("title").textValue()).isEqualTo("Invalid field");
        assertThat(problem.path("status").asInt()).isEqualTo(400);
        assertThat(problem.path("mayHaveHappened").booleanValue()).isFalse();
        assertThat(problem.path("canRetry").booleanValue()).isFalse();
        assertThat(problem.at("/violations/0/field").textValue()).isEqualTo("name");
        assertThat(problem.at("/violations/1/message").textValue()).startsWith("maxWaiters is -1");
        assertThat(get("/v1/session?sessionId=" + "B".repeat(21) + "A").status())
                .isEqualTo(404);
    }

    @Test
    void names_can_contain_every_character() throws Exception {
        String name = "a/../b%2F?&#+ <ü>\uD83D\uDD12";
        post("/v1/lock/acquire", "", acquire("A", name, 0));

        JsonNode lock = get("/v1/lock?name=" + URLEncoder.encode(name, UTF_8)).body();

        assertThat(lock.at("/lock/name").textValue()).isEqualTo(name);
        assertThat(lock.at("/lock/holderCount").asInt()).isOne();
    }

    @Test
    void a_session_holds_locks() throws Exception {
        byte[] id = "0123456789abcdef".getBytes(UTF_8);
        String session = Base64.getEncoder().encodeToString(id);
        String inUrl = Base64.getUrlEncoder().withoutPadding().encodeToString(id);

        post(
                "/v1/session/open",
                "",
                "{\"sessionId\": \"" + session + "\", \"ttlMs\": 30000, \"ownerLabel\": \"batch\"}");
        post("/v1/lock/acquire", "", "{\"owner\": {\"sessionId\": \"" + session + "\"}, \"name\": \"of-session\"}");

        JsonNode found = get("/v1/session?sessionId=" + inUrl).body();
        assertThat(found.at("/session/ownerLabel").textValue()).isEqualTo("batch");
        assertThat(found.at("/holds/0/name").textValue()).isEqualTo("of-session");
        assertThat(get("/v1/sessions").body().path("sessions").size()).isOne();
        post("/v1/session/close", "", "{\"sessionId\": \"" + session + "\"}");
        assertThat(get("/v1/lock?name=of-session").body().has("lock")).isFalse();
    }

    @Test
    void events_are_streamed_and_resumed() throws Exception {
        String firstId;
        try (EventReader events = new EventReader("/v1/events?prefix=ev/", "")) {
            assertThat(events.next()).startsWith("id: ").contains("\nevent: progress\ndata: {\"completeTo\":\"");
            post("/v1/lock/acquire", "", acquire("A", "ev/1", 0));
            String event = events.nextOf("lock");
            firstId = event.lines().findFirst().orElseThrow().substring("id: ".length());
            JsonNode data = JSON.readTree(event.substring(event.indexOf("data: ") + "data: ".length()));
            assertThat(data.path("kind").textValue()).isEqualTo("ACQUIRED");
            assertThat(data.path("name").textValue()).isEqualTo("ev/1");
            assertThat(firstId).isEqualTo(data.path("logIndex").textValue() + "." + data.path("number"));
        }
        post("/v1/lock/acquire", "", acquire("A", "ev/2", 0));
        try (EventReader events = new EventReader("/v1/events?prefix=ev/", firstId)) {
            assertThat(events.nextOf("lock")).contains("\"name\":\"ev/2\"");
        }
    }

    @Test
    void a_backup_is_a_file_that_can_be_restored() throws Exception {
        HttpResponse<Path> response = CLIENT.send(
                HttpRequest.newBuilder(URI.create(site + "/v1/backup")).build(),
                BodyHandlers.ofFile(folder.resolve("downloaded")));

        assertThat(response.headers().firstValue("Content-Disposition").orElseThrow())
                .matches("attachment; filename=test-\\d+\\.backup");
        assertThat(BackupReader.verify(response.body()).facts().cluster()).isEqualTo("test");
    }

    @Test
    void the_cluster_is_shown() throws Exception {
        JsonNode nodes = get("/v1/nodes").body().path("members");
        assertThat(nodes.size()).isOne();
        assertThat(nodes.at("/0/status/role").textValue()).isEqualTo("LEADER");
        assertThat(get("/v1/limits").body().path("limits").size()).isGreaterThan(5);
        assertThat(get("/readyz").body().path("serving").booleanValue()).isTrue();
        assertThat(CLIENT.send(
                                HttpRequest.newBuilder(URI.create(site + "/metrics"))
                                        .build(),
                                BodyHandlers.ofString())
                        .body())
                .contains("holdfast_leading 1.0")
                .contains("method=\"GetNodeStatus\"");
    }

    /** Reads server-sent events. */
    private static final class EventReader implements AutoCloseable {
        private final BufferedReader lines;

        EventReader(String path, String lastId) throws Exception {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(site + path));
            if (!lastId.isEmpty()) {
                request.header("Last-Event-ID", lastId);
            }
            HttpResponse<InputStream> response = CLIENT.send(request.build(), BodyHandlers.ofInputStream());
            assertThat(response.headers().firstValue("Content-Type")).hasValue("text/event-stream");
            lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
        }

        String next() throws Exception {
            StringBuilder event = new StringBuilder();
            for (String line = lines.readLine(); line != null && !line.isEmpty(); line = lines.readLine()) {
                event.append(event.isEmpty() ? "" : "\n").append(line);
            }
            return event.toString();
        }

        String nextOf(String type) throws Exception {
            String event = next();
            while (!event.contains("\nevent: " + type + "\n")) {
                event = next();
            }
            return event;
        }

        @Override
        public void close() throws Exception {
            lines.close();
        }
    }
}
