package io.holdfast.jepsen.health;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.List;

/**
 * The answer of a node to {@code /readyz} at its port for metrics, which a load balancer asks.
 *
 * @param isReady whether the status is 200
 * @param troubles the kinds of its troubles
 */
record ReadyPage(boolean isReady, List<String> troubles) {
    private static final int TIMEOUT_MILLIS = 2_000;
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** {@return the page; a node that does not answer in time is not ready} */
    static ReadyPage of(NodeProcess node) {
        try {
            URI page = URI.create("http://" + node.metricsAddress() + "/readyz");
            HttpURLConnection connection = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            boolean isReady = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            try (InputStream body = isReady ? connection.getInputStream() : connection.getErrorStream()) {
                return new ReadyPage(
                        isReady,
                        body == null ? List.of() : MAPPER.readTree(body).findValuesAsText("kind"));
            }
        } catch (IOException e) {
            return new ReadyPage(false, List.of());
        }
    }
}
