package io.holdfast.client.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class KnownAddressesTest {
    /** The answers of the name server. An empty one is an error, and without any, it is silent. */
    private final BlockingQueue<List<InetAddress>> answers = new LinkedBlockingQueue<>();

    private final KnownAddresses known = new KnownAddresses(name -> {
        try {
            List<InetAddress> answer = answers.take();
            if (answer.isEmpty()) {
                throw new UnknownHostException(name);
            }
            return answer;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    });

    @Test
    void a_name_keeps_its_addresses_while_the_name_server_fails_or_is_silent() throws IOException {
        answers.addAll(List.of(List.of(address(1)), List.of()));

        for (int i = 0; i < 3; i++) {
            assertThat(known.of("lock")).containsExactly(address(1));
        }

        answers.add(List.of(address(2)));
        while (!known.of("lock").equals(List.of(address(2)))) {
            Thread.onSpinWait();
        }
    }

    @Test
    void an_address_keeps_its_position() throws IOException {
        answers.addAll(List.of(List.of(address(1), address(2)), List.of(address(3), address(2), address(1))));

        while (known.of("lock").size() < 3) {
            Thread.onSpinWait();
        }

        assertThat(known.count("lock")).isEqualTo(3);
        assertThat(known.of("lock")).containsExactly(address(1), address(2), address(3));
    }

    @Test
    void a_name_that_has_never_had_an_address_is_an_error() {
        known.prepare("lock");
        assertThat(known.isAwaited("lock")).isTrue();
        answers.addAll(List.of(List.of(), List.of()));

        assertThatThrownBy(() -> known.of("lock")).hasMessage("the host name lock cannot be resolved");
    }

    private static InetAddress address(int last) throws UnknownHostException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) last});
    }
}
