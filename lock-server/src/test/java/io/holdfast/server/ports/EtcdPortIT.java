package io.holdfast.server.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Empty;
import com.google.protobuf.StringValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.TestNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The etcd ports of two real nodes, so that each request is also seen at a follower. */
@Timeout(300)
class EtcdPortIT {
    private static final Duration MAX_WAIT = Duration.ofSeconds(60);

    @TempDir
    Path root;

    private final List<MemberConfig> members = Stream.of("n1", "n2")
            .map(id -> new MemberConfig(id, address(), address()))
            .toList();
    private final Map<String, HostPort> ports = new HashMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<String> fatalErrors = new CopyOnWriteArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static HostPort address() {
        return HostPort.parse(TestNode.freeAddress()).orElseThrow();
    }

    private HostPort port(String node, String name) {
        return ports.computeIfAbsent(node + name, unused -> address());
    }

    private void start() throws Exception {
        for (MemberConfig member : members) {
            String id = member.id();
            String text = ConfigText.of("test", id, root.resolve(id), members) + "bind:\n  http: " + port(id, "http")
                    + "\n  etcd: " + port(id, "etcd") + "\n";
            nodes.add(Node.start(
                    ConfigFile.load(Files.writeString(root.resolve(id + ".yaml"), text)),
                    it -> fatalErrors.add(it.toString())));
        }
        for (MemberConfig member : members) {
            await().atMost(MAX_WAIT)
                    .ignoreExceptions()
                    .until(() ->
                            etcd(member.id(), "lease/leases", "{}").toString().contains("header"));
        }
    }

    private void stopNodes() throws Exception {
        for (Node node : nodes.reversed()) {
            node.close();
        }
        nodes.clear();
    }

    @AfterEach
    void stop() throws Exception {
        http.shutdownNow();
        stopNodes();
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void locks_and_watches_continue_at_another_node_after_a_restart_from_a_snapshot() throws Exception {
        start();
        etcd("n1", "lease/grant", "{'ID': 10, 'TTL': 9000000000}");
        etcd("n1", "lease/grant", "{'ID': 11, 'TTL': 600}");
        long token = revision(etcd("n1", "lock/lock", "{'name': '" + base64("job") + "', 'lease': 10}"));
        Iterator<String> first = watch("n1", token);
        assertThat(event(first)).isEqualTo("PUT job/a");
        etcd("n2", "kv/put", "{'key': '" + base64("job-state") + "'}");

        for (MemberConfig member : members) {
            assertThat(send(member.id(), "http", "/v1/snapshot", "{}").join().statusCode())
                    .isEqualTo(200);
        }
        assertThat(event(first)).isEqualTo("PUT job-state");
        stopNodes();
        assertThat(first.next()).contains("etcdserver: server stopped");
        start();

        Iterator<String> resumed = watch("n2", token + 1);
        assertThat(event(resumed)).isEqualTo("PUT job-state");
        assertThat(body(send("n2", "http", "/v1/lock?name=job", ""))).contains("\"" + token + "\"", "etcd:a");
        var waiter = send("n2", "etcd", "/v3/lock/lock", "{'name': '" + base64("job") + "', 'lease': 11}");
        assertThat(event(resumed)).isEqualTo("PUT job/b");
        etcd("n1", "lease/revoke", "{'ID': 10}");
        assertThat(event(resumed)).isEqualTo("DELETE job/a");
        assertThat(revision(json(body(waiter)))).isGreaterThan(token);

        long start = System.nanoTime();
        long lease = etcd("n2", "lease/grant", "{'TTL': 2}").get("ID").asLong();
        await().atMost(MAX_WAIT)
                .until(() -> etcd("n1", "lease/timetolive", "{'ID': " + lease + "}")
                                .path("TTL")
                                .asLong()
                        == -1);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void parallel_reads_whose_replies_exceed_the_memory_of_the_port_wait_for_their_client() throws Exception {
        start();
        etcd("n1", "kv/put", "{'key': '" + base64("large") + "', 'value': '" + base64("v".repeat(200_000)) + "'}");
        // The key is the first field of a range request. The fields of the response are kept as unknown ones.
        var range = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                        ProtoUtils.marshaller(Empty.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("etcdserverpb.KV/Range")
                .build();
        ManagedChannel channel = NettyChannelBuilder.forTarget("dns:///" + port("n2", "etcd"))
                .flowControlWindow(16 << 10)
                .usePlaintext()
                .build();
        try {
            var replies = Stream.generate(() -> ClientCalls.futureUnaryCall(
                            channel.newCall(range, CallOptions.DEFAULT), StringValue.of("large")))
                    .limit(200)
                    .toList();

            for (var reply : replies) {
                assertThat(reply.get().getSerializedSize()).isGreaterThan(200_000);
            }
        } finally {
            channel.shutdownNow();
        }
    }

    /** {@return the lines of a watch of all keys, after the one that says that it was created} */
    private Iterator<String> watch(String node, long from) {
        String create = "{'create_request': {'key': 'AA==', 'range_end': 'AA==', 'start_revision': " + from + "}}";
        Iterator<String> lines =
                send(node, "etcd", "/v3/watch", create).join().body().iterator();
        assertThat(lines.next()).contains("\"created\":true");
        return lines;
    }

    private static String event(Iterator<String> watch) throws IOException {
        JsonNode event = json(watch.next()).at("/result/events/0");
        return event.path("type").asText("PUT") + " "
                + new String(event.at("/kv/key").binaryValue(), UTF_8);
    }

    private JsonNode etcd(String node, String path, String request) throws IOException {
        return json(body(send(node, "etcd", "/v3/" + path, request)));
    }

    /** The request is a POST if it has a body, in which single quotes stand for double quotes. */
    private CompletableFuture<HttpResponse<Stream<String>>> send(String node, String port, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + port(node, port) + path))
                .timeout(MAX_WAIT);
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofLines());
    }

    private static String body(CompletableFuture<HttpResponse<Stream<String>>> response) {
        return response.join().body().collect(Collectors.joining());
    }

    private static JsonNode json(String text) throws IOException {
        return new ObjectMapper().readTree(text);
    }

    private static long revision(JsonNode response) {
        return Long.parseLong(response.at("/header/revision").asText(response.toString()));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}
