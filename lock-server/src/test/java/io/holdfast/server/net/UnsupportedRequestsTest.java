package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.ClientOrigin;
import org.junit.jupiter.api.Test;

class UnsupportedRequestsTest {
    @Test
    void a_client_can_neither_fill_the_memory_nor_forge_a_log_line() {
        UnsupportedRequests requests = new UnsupportedRequests();
        ClientOrigin origin = new ClientOrigin("redis", "10.0.0.1:1", "", "");

        for (int i = 0; i < 200; i++) {
            requests.record(i + "\nERROR" + "x".repeat(1_000), origin);
        }

        assertThat(requests.all())
                .hasSize(UnsupportedRequests.MAX_KINDS + 1)
                .allSatisfy(it -> assertThat(it.kind()).matches("[ -~]{1,200}"));
        assertThat(requests.all().stream()
                        .mapToLong(UnsupportedRequests.Seen::count)
                        .sum())
                .isEqualTo(200);
    }
}
