package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.TestNode;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A running cluster of one node with an HTTP port. */
final class HttpNode implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Node node;
    private final String site;

    /** Starts the node, and waits until it has the newest feature level, is ready, and accepts watches. */
    HttpNode(Path folder) throws Exception {
        String address = TestNode.freeAddress();
        Path file = TestNode.file(folder, "n1", folder.resolve("data"));
        Files.writeString(file, Files.readString(file) + "bind:\n  http: '" + address + "'\n");
        node = Node.start(ConfigFile.load(file), reason -> {});
        site = "http://" + address;
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest status =
                HttpRequest.newBuilder(URI.create(site + "/v1/node")).build();
        await().atMost(PATIENCE)
                .until(
                        () -> client.send(status, BodyHandlers.ofString()).body(),
                        body -> body.matches(".*\"featureLevel\":([3-9]|\\d\\d).*\\s"));
        awaitSuccess(client, "/readyz");
        awaitSuccess(client, "/v1/events?name=any"); // refused until the node's next periodic check
    }

    private void awaitSuccess(HttpClient client, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(site + path)).build();
        int status = await().atMost(PATIENCE).until(() -> statusOf(client, request), it -> it != 503);
        assertThat(status).as(path).isEqualTo(200);
    }

    private static int statusOf(HttpClient client, HttpRequest request) throws Exception {
        HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
        response.body().close(); // a stream of events has no end
        return response.statusCode();
    }

    /** {@return the URL without a path} */
    String site() {
        return site;
    }

    @Override
    public void close() {
        node.close();
    }
}
