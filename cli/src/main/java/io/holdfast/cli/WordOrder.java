package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Moves options that stand before the command to the place after it: {@code --endpoints A acquire x} becomes
 * {@code acquire --endpoints A x}.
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
     * Changes the order of the words of a command line.
     *
     * @param words the arguments of the process
     * @param commands the names of the commands
     * @return the command, if there is one, then the options before it, then the rest; {@code help X} becomes {@code X
     *     --help}
     */
    static List<String> reorder(List<String> words, Collection<String> commands) {
        int at = 0;
        while (at < words.size() && isOption(words.get(at))) {
            at += WITH_VALUE.contains(words.get(at)) ? 2 : 1;
        }
        if (at >= words.size()) {
            return words;
        }
        String command = words.get(at);
        List<String> rest = words.subList(at + 1, words.size());
        if (command.equals("help") && !commands.contains(command)) {
            List<String> asked = new ArrayList<>(rest);
            asked.add("--help");
            return asked;
        }
        requireCommon(words.subList(0, at), command);
        List<String> reordered = new ArrayList<>();
        reordered.add(command);
        reordered.addAll(words.subList(0, at));
        reordered.addAll(rest);
        return reordered;
    }

    private static boolean isOption(String word) {
        return word.startsWith("-") && !word.equals("--");
    }

    /** Rejects options that only some commands have: it is not known whether the next word is their value. */
    private static void requireCommon(List<String> options, String command) {
        for (int i = 0; i < options.size(); i++) {
            String option = options.get(i);
            String name = option.startsWith("--") ? option.split("=", 2)[0] : option;
            boolean isShortWithValue = option.startsWith("-o") && option.length() > 2;
            if (WITH_VALUE.contains(option)) {
                i++;
            } else if (!WITH_VALUE.contains(name) && !WITHOUT_VALUE.contains(name) && !isShortWithValue) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "USAGE",
                        "",
                        "option " + name + " belongs after the command: holdfast " + command + " " + name + " …");
            }
        }
    }
}
