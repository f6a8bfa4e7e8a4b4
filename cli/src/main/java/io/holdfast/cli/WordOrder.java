package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;

/**
 * Moves options that stand before the command to the place after it: {@code --endpoints A acquire x} becomes
 * {@code acquire --endpoints A x}. Picocli's inherited options cannot do this: all commands would accept all of these
 * options, and the command must be known before picocli starts, so that it reads the annotations of only that one.
 */
final class WordOrder {
    /** The options with a value that nearly all commands have. */
    private static final Set<String> WITH_VALUE = Set.of(
            "--endpoints",
            "--timeout",
            "--tls-ca",
            "--tls-certificate",
            "--tls-key",
            "--access-token-file",
            "-o",
            "--output");

    private static final Set<String> WITHOUT_VALUE =
            Set.of("-h", "--help", "-V", "--version", "-q", "--quiet", "--allow-unencrypted-token");

    private WordOrder() {}

    /**
     * Moves the command to the front. {@code help X} becomes {@code X --help}.
     *
     * @param parent the words before these, for errors
     * @throws CommandFailure if there is no such command, or if an option before it belongs to only some commands
     */
    static List<String> commandFirst(String parent, List<String> words, Collection<String> commands) {
        int at = firstArgument(words);
        if (at >= words.size()) {
            return words;
        }
        List<String> ordered = new ArrayList<>(words);
        String command = words.get(at);
        if (command.equals("help")) {
            ordered.remove(at);
            ordered.add("--help");
            return commandFirst(parent, ordered, commands);
        }
        if (command.startsWith("-")) {
            // It is not known whether the next word is the value of this option, or the command.
            if (words.stream().anyMatch(commands::contains)) {
                throw CommandFailure.usage("", "option " + command.split("=", 2)[0] + " belongs after the command");
            }
            return words;
        }
        if (!commands.contains(command)) {
            throw Suggestions.noSuchCommand(parent, command, commands);
        }
        ordered.addFirst(ordered.remove(at));
        return ordered;
    }

    /** {@return the words with a subcommand such as {@code cluster status} before the options of both} */
    static List<String> subcommandSecond(CommandLine line, List<String> words) {
        CommandLine command = words.isEmpty() ? null : line.getSubcommands().get(words.getFirst());
        if (command == null || command.getSubcommands().isEmpty()) {
            return words;
        }
        Set<String> below = command.getSubcommands().keySet();
        List<String> rest = words.subList(1, words.size());
        boolean isGroup = command.getCommandSpec().positionalParameters().isEmpty();
        if (!isGroup && rest.stream().skip(firstArgument(rest)).limit(1).noneMatch(below::contains)) {
            return words; // such as: backup --force FILE
        }
        List<String> ordered = new ArrayList<>(commandFirst("holdfast " + words.getFirst(), rest, below));
        ordered.addFirst(words.getFirst());
        return ordered;
    }

    /** {@return the index of the first word that is neither a common option nor its value} */
    private static int firstArgument(List<String> words) {
        int at = 0;
        while (at < words.size()) {
            String word = words.get(at);
            String name = word.startsWith("-o") ? "-o" : word.split("=", 2)[0];
            if (!WITH_VALUE.contains(name) && !WITHOUT_VALUE.contains(name)) {
                break;
            }
            at += WITH_VALUE.contains(word) ? 2 : 1;
        }
        return at;
    }
}
