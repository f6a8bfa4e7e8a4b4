package io.holdfast.cli.cluster;

import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.internal.shared.ClientVariables;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes the variables with which a client finds a cluster and its credentials. */
public final class VariablesFile {
    /** A shell can keep these from another file. They would take precedence, or name another principal. */
    private static final List<String> OTHERS = List.of(
            ApplicationEndpoints.VARIABLE,
            "HOLDFAST_HTTP_ENDPOINTS",
            ClientVariables.CLUSTER_IDENTITY,
            "HOLDFAST_TLS_CA",
            "HOLDFAST_TLS_CERTIFICATE",
            "HOLDFAST_TLS_KEY",
            "HOLDFAST_ACCESS_TOKEN",
            "HOLDFAST_ACCESS_TOKEN_FILE");

    private VariablesFile() {}

    /**
     * {@return a text that a shell, systemd, Docker and Node.js can read} Docker refuses a line that is no assignment,
     * so the commands for a shell follow one. The other programs take them for a part of its value.
     */
    public static String text(Map<String, String> variables) {
        StringBuilder text = new StringBuilder(
                "# Load this file with '. FILE' in a shell, EnvironmentFile in systemd, or --env-file in docker and node.\n");
        variables.forEach((name, value) ->
                text.append(name).append('=').append(ShellWords.quoted(value)).append('\n'));
        List<String> unused =
                OTHERS.stream().filter(it -> !variables.containsKey(it)).toList();
        // The comment keeps the last name valid if an editor adds carriage returns.
        return text.append("FOR_SHELLS=1; export ")
                .append(String.join(" ", variables.keySet()))
                .append("; unset FOR_SHELLS ")
                .append(String.join(" ", unused))
                .append(" # from another file\n")
                .toString();
    }

    /** {@return the command that loads a file} A POSIX shell searches its PATH for a name without a slash. */
    public static String loadCommand(Path file) {
        return ". " + ShellWords.quoted((file.getParent() == null ? "./" : "") + file);
    }
}
