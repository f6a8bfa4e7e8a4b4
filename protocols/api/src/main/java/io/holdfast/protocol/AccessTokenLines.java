package io.holdfast.protocol;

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
     * @param file in UTF-8; see {@link #withComments}
     * @return each line without its comment and the spaces around it, also if nothing is left
     * @throws IOException if the file cannot be read
     */
    public static List<String> read(Path file) throws IOException {
        return withComments(file).stream()
                .map(line -> strip(COMMENT.matcher(line).replaceFirst("")))
                .toList();
    }

    /**
     * {@return the lines of a file, without the spaces and invisible characters around them}
     *
     * @param file in UTF-8. Tokens are ASCII, so bytes that are not valid are replaced
     * @throws IOException if the file cannot be read
     */
    public static List<String> withComments(Path file) throws IOException {
        return new String(Files.readAllBytes(file), UTF_8)
                .lines()
                .map(AccessTokenLines::strip)
                .toList();
    }

    private static String strip(String text) {
        return InvisibleCharacters.strip(text).strip();
    }
}
