package io.holdfast.core.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.holdfast.core.command.Command;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientOriginTest {
    private static final ClientOrigin ORIGIN = new ClientOrigin("http", "[::1]:5000", "shop", "importer");

    @Test
    void a_stored_label_gives_back_label_and_origin() {
        for (String label : new String[] {"", "porter", "importer", "shop", "größer"}) {
            String stored = ClientOrigin.attach(label, ORIGIN.encode());

            RecordChecks.storedLabel(stored);
            assertThat(ClientOrigin.labelOf(stored)).isEqualTo(label);
            assertThat(ClientOrigin.of(stored)).contains(ORIGIN);
            assertThat(stored).containsOnlyOnce("importer");
            assertThat(ClientOrigin.of(label)).isEmpty();
        }
    }

    @Test
    void the_text_of_a_client_is_short_and_printable() {
        String encoded = new ClientOrigin("redis", "h:1", "", "\u001b[2J\n\u001fü" + "x".repeat(9_000)).encode();

        assertThat(ClientOrigin.isValid(encoded)).isTrue();
        assertThat(ClientOrigin.of(encoded).orElseThrow().name())
                .startsWith("?[2J???x")
                .hasSize(128);
    }

    @Test
    void a_client_cannot_put_an_origin_into_its_label() {
        assertThat(Bounds.label("a" + ORIGIN.encode())).isPresent();
        assertThatIllegalArgumentException().isThrownBy(() -> RecordChecks.storedLabel("a" + ORIGIN.encode() + "\n"));
    }

    @Test
    void a_command_with_an_origin_needs_level_9() {
        Command open = new Command.OpenSession(
                new SessionId(1, 2), 0, Bounds.MIN_TTL_NANOS, ClientOrigin.attach("a", ORIGIN.encode()));
        Command onKeys = new Command.OnKeyspace("redis", new Bytes(""), Optional.empty(), false, ORIGIN.encode());

        assertThat(open.featureLevel()).isEqualTo(ReplayLevels.CLIENT_ORIGINS);
        assertThat(onKeys.featureLevel()).isEqualTo(ReplayLevels.CLIENT_ORIGINS);
    }
}
