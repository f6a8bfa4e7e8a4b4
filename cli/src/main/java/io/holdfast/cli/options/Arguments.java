package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** Checks the encoding of the command line. */
public final class Arguments {
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private Arguments() {}

    /**
     * Rejects arguments that are not UTF-8.
     *
     * <p>Java has decoded the arguments already and put a replacement character where that failed. Such a name would
     * reach the cluster as another name. The user may also have typed a replacement character; the original bytes tell
     * which it is.
     */
    public static void requireUtf8(String... arguments) {
        Optional<String> suspicious =
                Arrays.stream(arguments).filter(it -> it.indexOf('\uFFFD') >= 0).findFirst();
        if (suspicious.isEmpty()) {
            return;
        }
        try {
            byte[] raw = Files.readAllBytes(COMMAND_LINE);
            var unused = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(raw));
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage(
                    "arguments", "\"" + suspicious.get() + "\" is not UTF-8; all arguments must be UTF-8");
        } catch (IOException e) {
            return; // not on Linux: accept the replacement character
        }
    }
}
