package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenFileTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "ISO-8859-1", "UTF-16", "x-UTF-16LE-BOM"})
    void the_first_token_is_read_without_its_comment(String encoding) throws IOException {
        String text = "# für den Shop\r\n\r\nfirst#token-0123456789 # Jürgen\r\nsecond-token-0123456789\r\n";
        Path file = Files.writeString(folder.resolve("token"), text, Charset.forName(encoding));

        assertThat(new TokenFile(file).get()).isEqualTo("first#token-0123456789");
    }
}
