package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.error.ApiException;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientLimitsTest {
    private long nanos;
    private final ClientLimits limits = new ClientLimits(Optional.of(2), Optional.of(3), () -> nanos);

    @Test
    void an_address_can_have_some_connections_at_a_time() {
        InetAddress one = InetAddress.getLoopbackAddress();

        assertThat(limits.connected(one)).isTrue();
        assertThat(limits.connected(one)).isTrue();
        assertThat(limits.connected(one)).isFalse();
        assertThat(limits.refusedConnections()).isOne();
        limits.disconnected(one);
        assertThat(limits.connected(one)).isTrue();
        assertThat(limits.connected(one)).isFalse();
    }

    @Test
    void a_client_can_send_some_requests_in_each_second() {
        for (int second = 0; second < 3; second++) {
            nanos = TimeUnit.SECONDS.toNanos(second);
            for (int i = 0; i < 3; i++) {
                limits.countRequest(() -> "shop");
            }
            assertThatThrownBy(() -> limits.countRequest(() -> "shop"))
                    .isInstanceOf(ApiException.class)
                    .hasMessageContaining("'shop' has sent more than 3 requests within a second");
            limits.countRequest(() -> "cron");
        }
        assertThat(limits.refusedRequests()).isEqualTo(3);
    }
}
