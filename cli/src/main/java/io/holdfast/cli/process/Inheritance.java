package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/**
 * What {@code holdfast} was started with, as far as a shell or a JVM changes it. The command gets all of it back.
 *
 * <p>Each character of a string here stands for one byte, because words and variables can have any encoding.
 *
 * @param words the command line of this JVM, which ends with the command; empty if it is unknown
 * @param environment the variables as NAME=VALUE, in their order
 * @param descriptors the open files
 * @param ignoredSignals bit n - 1 stands for signal n
 * @param blockedSignals in the same form
 * @param folder a descriptor of the working folder, if this JVM had to start in another one
 */
record Inheritance(
        List<String> words,
        List<String> environment,
        Set<Integer> descriptors,
        long ignoredSignals,
        long blockedSignals,
        OptionalInt folder) {

    /** Reads what the launcher and {@code watchdog.sh} have saved in a folder and in system properties. */
    static Inheritance read(Path files) throws IOException {
        Set<Integer> descriptors = new HashSet<>();
        for (String number : System.getProperty("holdfast.descriptors", "").split(",", -1)) {
            if (!number.isEmpty()) {
                descriptors.add(Integer.valueOf(number));
            }
        }
        String status = Files.readString(files.resolve("status"), ISO_8859_1);
        String folder = System.getProperty("holdfast.folder", "");
        return new Inheritance(
                strings(files.resolve("words")),
                strings(files.resolve("environment")),
                descriptors,
                mask(status, "\nSigIgn:"),
                mask(status, "\nSigBlk:"),
                folder.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(folder)));
    }

    /** {@return what this JVM knows itself, if the launcher has not started it} */
    static Inheritance ofThisJvm() {
        List<String> environment = new ArrayList<>();
        System.getenv().forEach((name, value) -> environment.add(bytesOf(name + "=" + value)));
        return new Inheritance(List.of(), environment, Set.of(0, 1, 2), 0, 0, OptionalInt.empty());
    }

    /** {@return the original bytes of the words of a command, as far as they are known} */
    List<byte[]> original(Supervisor.Work work) {
        List<String> command = work.words();
        return words.isEmpty() || !work.endsCommandLine()
                ? command.stream().map(it -> it.getBytes(UTF_8)).toList()
                : bytes(words.subList(words.size() - command.size(), words.size()));
    }

    /** {@return the environment with further variables; an empty value removes a variable} */
    List<byte[]> environmentWith(Map<String, String> changes) {
        List<String> all = new ArrayList<>();
        for (String variable : environment) {
            if (!changes.containsKey(variable.substring(0, Math.max(0, variable.indexOf('='))))) {
                all.add(variable);
            }
        }
        for (Map.Entry<String, String> change : changes.entrySet()) {
            if (!change.getValue().isEmpty()) {
                all.add(bytesOf(change.getKey() + "=" + change.getValue()));
            }
        }
        return bytes(all);
    }

    private static List<byte[]> bytes(List<String> strings) {
        return strings.stream().map(it -> it.getBytes(ISO_8859_1)).toList();
    }

    private static String bytesOf(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** Reads a file with a NUL after each string. */
    private static List<String> strings(Path file) throws IOException {
        List<String> parts = List.of(Files.readString(file, ISO_8859_1).split("\0", -1));
        return parts.subList(0, parts.size() - 1);
    }

    /** Reads a field of /proc/PID/status, which is empty on other systems than Linux. */
    private static long mask(String status, String field) {
        int start = status.indexOf(field);
        if (start < 0) {
            return 0;
        }
        int end = status.indexOf('\n', start + 1);
        return Long.parseUnsignedLong(status.substring(end - Long.SIZE / 4, end), 16);
    }
}
