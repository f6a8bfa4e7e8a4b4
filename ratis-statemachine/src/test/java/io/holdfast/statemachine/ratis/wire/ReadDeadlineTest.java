package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadDeadlineTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration SHORT = Duration.ofMillis(50);

    private final Pipe pipe = Pipe.open();
    private final DataInputStream in = new DataInputStream(Channels.newInputStream(pipe.source()));
    private final ReadDeadline deadline = new ReadDeadline(pipe.source());

    ReadDeadlineTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        deadline.cancel();
        pipe.source().close();
        pipe.sink().close();
    }

    private static DataInputStream arrived(int length, int declared) {
        return new DataInputStream(new ByteArrayInputStream(
                ByteBuffer.allocate(Integer.BYTES + length).putInt(declared).array()));
    }

    @Test
    void a_short_timeout_applies_although_the_timer_of_a_long_one_is_set() throws IOException {
        assertThat(deadline.read(arrived(3, 3), 10, LONG)).hasSize(3);

        assertThatThrownBy(() -> deadline.read(in, 10, SHORT)).isInstanceOf(SocketTimeoutException.class);
        assertThat(pipe.source().isOpen()).isFalse();
    }

    @Test
    void the_timer_of_an_earlier_message_does_not_end_a_later_wait() throws IOException {
        assertThat(deadline.read(arrived(3, 3), 10, Duration.ofMillis(200))).hasSize(3);
        long start = System.nanoTime();

        assertThatThrownBy(() -> deadline.read(in, 10, Duration.ofMillis(500)))
                .isInstanceOf(SocketTimeoutException.class)
                .hasMessageContaining("500 ms");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(500));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 128 << 10, (128 << 10) + 1, 1_000_000})
    void a_message_of_any_length_is_read_completely_or_not_at_all(int length) throws IOException {
        assertThat(deadline.read(arrived(length + 5, length), Frames.LONGEST, LONG))
                .hasSize(length);
        assertThatThrownBy(() -> deadline.read(arrived(length, length + 1), Frames.LONGEST, LONG))
                .isInstanceOf(EOFException.class);
    }
}
