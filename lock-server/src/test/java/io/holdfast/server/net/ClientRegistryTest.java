package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientRegistryTest {
    @Test
    void a_port_lists_its_connections_only_a_few_times_a_second() {
        ClientRegistry.Traffic port = new ClientRegistry().of(ClientLimits.Port.CLIENT);

        assertThat(IntStream.range(0, 100).filter(port::admitList)).hasSize(ClientRegistry.MAX_LISTS_PER_SECOND);
        assertThat(port.admitList(Duration.ofSeconds(1).toNanos())).isTrue();
    }
}
