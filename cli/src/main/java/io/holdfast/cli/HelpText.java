package io.holdfast.cli;

import io.holdfast.cli.output.TextTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Writes the help of a command: at most 80 columns wide, and short enough for one screen.
 *
 * <p>The options of the command come first. The options that all commands share follow in a few lines; {@code holdfast
 * help connection} explains them.
 */
final class HelpText {
    private static final String SECTION = "all";
    private static final int WIDTH = 80;
    private static final int WIDEST_NAME = 26;
    private static final Set<String> CONNECTION = Set.of(
            "--endpoints",
            "--timeout",
            "--tls-ca",
            "--tls-certificate",
            "--tls-key",
            "--access-token-file",
            "--allow-unencrypted-token",
            "--output");
    private static final Set<String> GENERAL = Set.of("--help", "--version");

    private final Help help;
    private final CommandSpec command;
    private final StringBuilder text = new StringBuilder();

    private HelpText(Help help) {
        this.help = help;
        this.command = help.commandSpec();
    }

    /** Makes a command and its subcommands use this format. */
    static void use(CommandLine line) {
        line.setHelpSectionKeys(List.of(SECTION));
        line.setHelpSectionMap(Map.of(SECTION, help -> new HelpText(help).write()));
    }

    private String write() {
        boolean isExplained = command.name().equals(ConnectionCommand.NAME);
        if (command.parent() == null) {
            text.append("Usage: holdfast [OPTIONS] COMMAND   ('holdfast help COMMAND' explains it)");
        } else {
            text.append(
                    isExplained
                            ? "Connection and output"
                            : "Usage: " + help.abbreviatedSynopsis().stripTrailing());
        }
        emptyLine();
        for (String line : command.usageMessage().description()) {
            paragraph(line);
        }
        boolean hasConnection = command.findOption("--endpoints") != null && !isExplained;
        List<OptionSpec> own = command.options().stream()
                .filter(it -> !it.hidden() && !isOneOf(it, GENERAL))
                .filter(it -> !hasConnection || !isOneOf(it, CONNECTION))
                .toList();
        arguments(own);
        subcommands();
        if (hasConnection) {
            text.append("\n\nConnection and output ('holdfast help connection' explains them):");
            text.append("\n  --endpoints HOST:PORT,…  --timeout DURATION");
            text.append(command.findOption("-o") == null ? "" : "  -o text|json");
            text.append("\n  --tls-ca, --tls-certificate, --tls-key, --access-token-file FILE");
        }
        for (String line : command.usageMessage().footer()) {
            paragraph(line);
        }
        return text.append('\n').toString();
    }

    /** The list of all commands leaves no room for empty lines on a screen. */
    private void emptyLine() {
        text.append(command.parent() == null ? "" : "\n");
    }

    private static boolean isOneOf(OptionSpec option, Set<String> names) {
        return names.contains(option.longestName());
    }

    private void arguments(List<OptionSpec> options) {
        List<PositionalParamSpec> positionals = command.positionalParameters();
        if (positionals.isEmpty() && options.isEmpty()) {
            return;
        }
        text.append('\n');
        int width = width(options);
        positionals.forEach(it -> argument(it.paramLabel(), it, width));
        options.forEach(it -> argument(names(it), it, width));
    }

    private int width(List<OptionSpec> options) {
        List<String> names =
                new ArrayList<>(options.stream().map(HelpText::names).toList());
        command.positionalParameters().forEach(it -> names.add(it.paramLabel()));
        return names.stream()
                        .mapToInt(String::length)
                        .filter(it -> it <= WIDEST_NAME)
                        .max()
                        .orElse(0)
                + 2;
    }

    private static String names(OptionSpec option) {
        String names = String.join(", ", option.names());
        return option.arity().max() == 0 ? names : names + " " + option.paramLabel();
    }

    private void argument(String name, ArgSpec argument, int width) {
        String description = String.join(" ", argument.description());
        text.append("\n  ").append(padded(name, width));
        if (name.length() + 2 > width) {
            text.append('\n').append(" ".repeat(width + 2));
        }
        text.append(String.join("\n" + " ".repeat(width + 2), TextTable.wrap(description, WIDTH - width - 2)));
    }

    private void subcommands() {
        Map<String, String> summaries = new LinkedHashMap<>();
        if (command.parent() == null) {
            summaries.putAll(HoldfastCommand.summaries());
        } else {
            help.subcommands()
                    .forEach((name, it) ->
                            summaries.put(name, it.commandSpec().usageMessage().description()[0]));
        }
        if (summaries.isEmpty()) {
            return;
        }
        int width = summaries.keySet().stream().mapToInt(String::length).max().orElse(0) + 2;
        emptyLine();
        summaries.forEach((name, summary) ->
                text.append("\n  ").append(padded(name, width)).append(summary));
    }

    private static String padded(String name, int width) {
        return name + " ".repeat(Math.max(0, width - name.length()));
    }

    /** Wraps a line. An indented line is an example that users copy; it stays as it is. */
    private void paragraph(String line) {
        String lines = line.startsWith(" ") ? line : String.join("\n", TextTable.wrap(line, WIDTH));
        text.append('\n').append(lines);
    }
}
