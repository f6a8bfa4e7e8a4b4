package io.holdfast.server.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KnownPermissionsTest {
    private boolean areKnown;
    private boolean isClosed;

    @Test
    void only_a_connection_that_was_served_is_closed() {
        KnownPermissions permissions = new KnownPermissions(() -> areKnown, () -> isClosed = true);

        assertThat(permissions.check()).isFalse();
        areKnown = true;
        assertThat(permissions.check()).isTrue();
        assertThat(isClosed).isFalse();

        areKnown = false;
        assertThat(permissions.check()).isFalse();
        assertThat(isClosed).isTrue();
    }
}
