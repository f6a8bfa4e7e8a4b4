package io.holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Reads a file of access tokens in the same way for nodes and clients. */
public final class AccessTokenLines {
    /** A token can contain {@code #}, but no space. */
    private static final Pattern COMMENT = Pattern.compile("(?:^|\\h)#.*", Pattern.DOTALL);

    private AccessTokenLines() {}

    /**
     * Reads the lines of a file. A comment begins with {@code #} at the start of a line or after a space.
     *
     * @param file in UTF-16 with a byte-order mark, as Windows PowerShell writes it, or in any encoding that extends
     *     ASCII, such as UTF-8 or Latin-1
     * @return each line without its comment and the spaces around it, also if nothing is left
     * @throws IOException if the file cannot be read
     */
    public static List<String> read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int mark = bytes.length < 2 ? 0 : ((bytes[0] & 0xFF) << 8) | (bytes[1] & 0xFF);
        // Tokens are ASCII, so bytes that are not valid can be replaced.
        return new String(bytes, mark == 0xFEFF || mark == 0xFFFE ? UTF_16 : UTF_8)
                .lines()
                .map(line -> strip(COMMENT.matcher(strip(line)).replaceFirst("")))
                .toList();
    }

    private static String strip(String text) {
        return InvisibleCharacters.strip(text).strip();
    }
}
