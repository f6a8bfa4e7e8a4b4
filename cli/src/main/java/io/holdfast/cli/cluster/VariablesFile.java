package io.holdfast.cli.cluster;

import io.holdfast.cli.output.ShellWords;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes the variables with which a client finds a cluster and its credentials. */
public final class VariablesFile {
    /** A shell can keep these from another file. They would take precedence, or name another principal. */
    private static final List<String> OTHERS = List.of(
            ApplicationEndpoints.VARIABLE,
            "HOLDFAST_HTTP_ENDPOINTS",
            "HOLDFAST_TLS_CA",
            "HOLDFAST_TLS_CERTIFICATE",
            "HOLDFAST_TLS_KEY",
            "HOLDFAST_ACCESS_TOKEN",
            "HOLDFAST_ACCESS_TOKEN_FILE");

    private VariablesFile() {}

    /** {@return a text that both a shell and systemd can read} systemd ignores the lines without an equals sign. */
    public static String text(Map<String, String> variables) {
        StringBuilder text = new StringBuilder(
                "# Load this file with '. FILE' in a shell or crontab, or with EnvironmentFile in a systemd unit.\n");
        variables.forEach((name, value) ->
                text.append(name).append('=').append(ShellWords.quoted(value)).append('\n'));
        // The comments keep the last name valid if an editor adds carriage returns.
        text.append("export ").append(String.join(" ", variables.keySet())).append(" # for a shell\n");
        List<String> unused =
                OTHERS.stream().filter(it -> !variables.containsKey(it)).toList();
        return text.append("unset ")
                .append(String.join(" ", unused))
                .append(" # from another file\n")
                .toString();
    }

    /** {@return the command that loads a file} A POSIX shell searches its PATH for a name without a slash. */
    public static String loadCommand(Path file) {
        return ". " + ShellWords.quoted((file.getParent() == null ? "./" : "") + file);
    }
}
