package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.cli.output.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostFileTest {
    private static final byte[] TEXT = "cluster: prod\n".repeat(20).getBytes(UTF_8);

    private static HostFile read(byte[] bytes) {
        return HostFile.read(new ByteArrayInputStream(bytes), "the file");
    }

    @ParameterizedTest
    @CsvSource({"../escape", "/etc/cron.d/job", "tls/a.pem", ".hidden", "..", "a\\b"})
    void a_name_that_could_leave_the_folder_is_refused(String name) throws IOException {
        byte[] bytes = new HostFile(Map.of("node.yaml", TEXT, name, TEXT)).toBytes();

        assertThatThrownBy(() -> read(bytes)).hasMessageContaining("the file is not a host's file");
    }

    @Test
    void a_file_that_unpacks_to_too_much_is_refused() throws IOException {
        byte[] bytes = new HostFile(Map.of("node.yaml", new byte[2 << 20])).toBytes();

        assertThatThrownBy(() -> read(bytes)).isInstanceOf(CommandFailure.class);
    }

    @Test
    void a_changed_or_shortened_file_is_refused_or_has_the_same_contents() throws IOException {
        byte[] whole = new HostFile(Map.of("node.yaml", TEXT, "ca.pem", TEXT, "z.key", TEXT)).toBytes();
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 3_000; i++) {
            byte[] bytes = i % 3 == 0 ? Arrays.copyOf(whole, random.nextInt(whole.length - 1) + 1) : whole.clone();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                // A name has no checksum. The configuration names each file, so the next check finds a changed one.
                assertThat(read(bytes).files().values()).hasSize(3).allMatch(it -> Arrays.equals(it, TEXT));
            } catch (CommandFailure e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(500, 2_999);
    }
}
