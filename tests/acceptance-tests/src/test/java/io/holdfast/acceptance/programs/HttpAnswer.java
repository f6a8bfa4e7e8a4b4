package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** The answer of a program on this machine to an HTTP request. The status is 0 if the program did not answer. */
record HttpAnswer(int status, String body) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT = HttpClient.newBuilder()
            .proxy(HttpClient.Builder.NO_PROXY)
            .version(HttpClient.Version.HTTP_1_1)
            .build();

    static HttpAnswer get(int port, String path) {
        return to(request(port, path));
    }

    static HttpRequest.Builder request(int port, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofMinutes(1));
    }

    static HttpAnswer to(HttpRequest.Builder request) {
        return CLIENT.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> new HttpAnswer(response.statusCode(), response.body()))
                .exceptionally(failure -> new HttpAnswer(0, failure.toString()))
                .join();
    }

    boolean isOk() {
        return status / 100 == 2;
    }

    HttpAnswer requireOk() {
        assertThat(isOk()).as("%s", this).isTrue();
        return this;
    }

    /** {@return the body, or a missing node if it is not JSON} */
    JsonNode json() {
        try {
            return JSON.readTree(body);
        } catch (IOException notJson) {
            return JSON.missingNode();
        }
    }
}
