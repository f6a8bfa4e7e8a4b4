package io.holdfast.bench.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemChoiceTest {
    @Test
    void holdfast_can_have_another_checkout_and_settings(@TempDir Path checkout) throws IOException {
        Path launcher = Files.createFile(checkout.resolve("holdfast"));
        String name = "holdfast-etcd@" + checkout + "+tick.max-step=3s+snapshot.changes=5+tick.max-interval=1s";

        assertThat(SystemChoice.parse(name))
                .isEqualTo(new SystemChoice(
                        name,
                        SystemType.HOLDFAST_ETCD,
                        launcher,
                        "snapshot:\n  changes: 5\ntick:\n  max-step: 3s\n  max-interval: 1s\n"));
    }

    @Test
    void a_wrong_name_is_explained(@TempDir Path empty) {
        assertThatThrownBy(() -> SystemChoice.parse("consul")).hasMessageContaining("use one of [holdfast, ");
        assertThatThrownBy(() -> SystemChoice.parse("etcd+a.b=c")).hasMessageContaining("only holdfast");
        assertThatThrownBy(() -> SystemChoice.parse("holdfast+fast")).hasMessageContaining("GROUP.KEY=VALUE");
        assertThatThrownBy(() -> SystemChoice.parse("holdfast@" + empty)).hasMessageContaining("name a checkout");
    }
}
