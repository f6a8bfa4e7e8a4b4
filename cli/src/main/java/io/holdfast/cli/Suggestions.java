package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.server.text.Spelling;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Suggests a command or an option to a user who has typed one that does not exist. */
final class Suggestions {
    /** Commands of other products, with the commands of Holdfast that do the same. */
    private static final Map<String, String> OTHER_WORDS = Map.ofEntries(
            Map.entry("lock", "acquire"),
            Map.entry("unlock", "release"),
            Map.entry("status", "cluster status"),
            Map.entry("health", "cluster status"),
            Map.entry("members", "cluster members"),
            Map.entry("nodes", "cluster members"),
            Map.entry("start", "up"),
            Map.entry("stop", "down"),
            Map.entry("ls", "list"),
            Map.entry("show", "get"),
            Map.entry("who", "get"),
            Map.entry("exec", "run"),
            Map.entry("kill", "revoke"),
            Map.entry("break", "revoke"),
            Map.entry("events", "watch"),
            Map.entry("log", "history"),
            Map.entry("version", "--version"));

    private Suggestions() {}

    /**
     * Creates the failure for a command that does not exist.
     *
     * @param parent the command before it, such as {@code holdfast}
     */
    static CommandFailure noSuchCommand(String parent, String word, Collection<String> commands) {
        String lower = word.toLowerCase(Locale.ROOT);
        Optional<String> meant = commands.contains(lower)
                ? Optional.of(lower)
                : Optional.ofNullable(parent.equals("holdfast") ? OTHER_WORDS.get(lower) : null)
                        .or(() -> Spelling.nearest(lower, commands));
        String hint = meant.map(it -> "Did you mean " + it + "?").orElse("'" + parent + " --help' lists all commands.");
        return new CommandFailure(ExitCode.USAGE, "USAGE", "", "There is no command '" + word + "'. " + hint);
    }

    /** {@return why picocli has rejected a command line} */
    static String message(ParameterException e) {
        String message = Objects.requireNonNullElse(e.getMessage(), "the command line cannot be read");
        if (!(e instanceof UnmatchedArgumentException unmatched)
                || unmatched.getUnmatched().isEmpty()) {
            return message;
        }
        String word = unmatched.getUnmatched().get(0);
        CommandSpec command = e.getCommandLine().getCommandSpec();
        if (!unmatched.isUnknownOption()) {
            return "'" + word + "' is one argument too many for '" + command.qualifiedName() + "'";
        }
        String option = word.split("=", 2)[0];
        return "'" + command.qualifiedName() + "' has no option " + option
                + nearest(option, command)
                        .map(it -> ". Did you mean " + it + "?")
                        .orElse("");
    }

    private static Optional<String> nearest(String option, CommandSpec command) {
        List<String> known = new ArrayList<>(command.optionsMap().keySet());
        known.removeIf(it -> !it.startsWith("--"));
        return Spelling.nearest(option.toLowerCase(Locale.ROOT), known);
    }
}
