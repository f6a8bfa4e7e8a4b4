package io.holdfast.client.internal.protocol;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Describes this process in locks and sessions for which the caller gave no label: {@code Java process user@host pid
 * application}.
 *
 * <p>The description is sent in the label field of the protocol, so every tool shows it. Its first words distinguish it
 * from a label that a program has set, because a program must read back the label that it gave, also an empty one.
 */
public final class ProcessLabel {
    /** The limit of the protocol. */
    private static final int MAX_BYTES = 256;

    private static final String PREFIX = "Java process ";
    private static final Pattern FORM = Pattern.compile(PREFIX + ".*@\\S* \\d+( .*)?");

    /** Leaves room for the process id in each label. */
    private static final int MAX_NAME_BYTES = 100;

    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");
    private static final String LABEL = of(
            System.getProperty("user.name", "?"),
            host(),
            ProcessHandle.current().pid(),
            System.getProperty("sun.java.command", ""));

    private ProcessLabel() {}

    /** {@return the label of this process as a header, by which nodes name its connections} */
    public static String userAgent() {
        return LABEL.replaceAll("[^ -~]", "?");
    }

    /** {@return the given label, or the one of this process if the given one is empty} */
    public static String or(String given) {
        return given.isEmpty() ? LABEL : RequestFields.text("owner_label", given);
    }

    /**
     * {@return the label that a program gave, from the label field of a response; empty if the field describes a
     * process}
     */
    static String given(String field) {
        return field.startsWith(PREFIX) && FORM.matcher(field).matches() ? "" : field;
    }

    /**
     * Creates a label.
     *
     * @param command the main class or jar file of the process, and its arguments. The label omits the arguments,
     *     because they can contain secrets
     */
    static String of(String user, String host, long pid, String command) {
        String program = command.split(" ", 2)[0];
        String application = program.substring(1 + Math.max(program.lastIndexOf('/'), program.lastIndexOf('\\')));
        String name = shorten(user, MAX_NAME_BYTES) + "@" + shorten(host.replace(' ', '?'), MAX_NAME_BYTES);
        return shorten(PREFIX + name + " " + pid + " " + application, MAX_BYTES).strip();
    }

    /** Replaces the characters that a label must not contain, and cuts off what does not fit. */
    private static String shorten(String text, int maxBytes) {
        String result = text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", "?");
        while (result.getBytes(StandardCharsets.UTF_8).length > maxBytes) {
            result = result.substring(0, result.offsetByCodePoints(result.length(), -1));
        }
        return result;
    }

    /** Does not use the network, because a failing name resolution can take seconds. */
    private static String host() {
        try {
            return Files.readString(HOST_NAME).strip();
        } catch (IOException e) {
            // Not Linux: use the name from the shell or from Windows.
            return System.getenv().getOrDefault("HOSTNAME", System.getenv().getOrDefault("COMPUTERNAME", "?"));
        }
    }
}
