package io.holdfast.client.internal.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenFileTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "ISO-8859-1"})
    void the_first_token_is_read_without_its_comment(String encoding) throws IOException {
        String text = "# für den Shop\r\n\r\nfirst#token-0123456789 # Jürgen\r\nsecond-token-0123456789\r\n";
        Path file = Files.writeString(folder.resolve("token"), text, Charset.forName(encoding));

        assertThat(new TokenFile(file).get()).isEqualTo("first#token-0123456789");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "UTF-16LE", "UTF-16BE"})
    void a_file_in_utf_16_is_refused(String encoding) throws IOException {
        Path file = Files.writeString(folder.resolve("token"), "first-token-0123456789\r\n", Charset.forName(encoding));

        assertThatThrownBy(() -> HoldfastClient.builder().accessTokenFile(file))
                .hasMessageContainingAll(file.toString(), "UTF-8");
    }

    @Test
    void the_last_token_is_kept_while_the_file_is_being_rewritten() throws IOException {
        Path file = Files.writeString(folder.resolve("token"), "first-token-0123456789\n");
        TokenFile token = new TokenFile(file);
        FileTime later =
                FileTime.from(Files.getLastModifiedTime(file).toInstant().plusSeconds(60));

        Files.setLastModifiedTime(Files.writeString(file, ""), later);
        // The file is read again after one second.
        await().during(Duration.ofMillis(1500)).until(token::get, "first-token-0123456789"::equals);

        Files.setLastModifiedTime(Files.writeString(file, "second-token-0123456789\n"), later);
        await().until(token::get, "second-token-0123456789"::equals);
    }
}
