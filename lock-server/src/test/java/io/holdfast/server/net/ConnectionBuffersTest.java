package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionBuffersTest {
    private final ConnectionBuffers buffers = new ConnectionBuffers(100);
    private final List<String> closed = new ArrayList<>();

    private ConnectionBuffers.Account open(String name) {
        return buffers.open(() -> closed.add(name));
    }

    @Test
    void above_the_limit_the_connection_that_holds_most_is_closed() {
        ConnectionBuffers.Account large = open("large");
        ConnectionBuffers.Account small = open("small");
        large.add(90);
        small.add(10);
        assertThat(closed).isEmpty();
        assertThat(buffers.isScarce()).isTrue();

        small.add(1);
        large.add(500); // arrives after the connection was closed

        assertThat(closed).containsExactly("large");
        assertThat(buffers.isScarce()).isFalse();
    }

    @Test
    void freed_bytes_and_closed_connections_do_not_count() {
        ConnectionBuffers.Account first = open("first");
        first.add(100);
        first.add(-60);
        open("second").add(60);
        first.close();
        open("third").add(40);

        assertThat(closed).isEmpty();
    }
}
