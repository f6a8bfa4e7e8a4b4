package io.holdfast.jepsen.spec;

import io.holdfast.jepsen.process.AgentJar;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.Reaper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tlc2.TLC;

/** Runs the model checker TLC on a specification, in a process of its own. */
public final class ModelChecker {
    private static final Pattern VIOLATED = Pattern.compile("Invariant (\\w+) is violated");
    private static final Pattern NEVER = Pattern.compile("Temporal propert.* violated");
    private static final Pattern PROPERTY = Pattern.compile("(?m)^PROPERT(?:Y|IES) +(.+)$");
    private static final Pattern STATES = Pattern.compile("(?m)^\\d+ states generated, (\\d+) distinct states found");
    private static final Pattern EXPECTED = Pattern.compile("Expected: (?:(\\w+) is violated|no violation)\\.");
    private static final String MODULE = ".tla";
    private static final int MAX_ERROR_LINES = 6;

    private final Path folder;

    /**
     * The result of a run.
     *
     * @param violated the violated property; empty if all properties hold
     * @param states the number of distinct states
     * @param output everything that TLC printed, with the states that lead to a violation
     */
    public record Result(Optional<String> violated, long states, String output) {}

    /**
     * Uses the specifications in a folder.
     *
     * @param folder contains {@code .tla} files, and a {@code .cfg} file for each model
     */
    public ModelChecker(Path folder) {
        this.folder = folder.toAbsolutePath();
    }

    /** {@return the names of the small models, which the nightly run checks} */
    public List<String> models() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(".cfg") && !name.contains("Large"))
                    .map(name -> name.substring(0, name.length() - ".cfg".length()))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Reads the comment in the file of a model.
     *
     * @return the property that it must violate; empty if none
     * @throws IllegalArgumentException if there is no such model, or no such comment
     */
    public Optional<String> expected(String model) throws IOException {
        Path configuration = folder.resolve(model + ".cfg");
        if (!Files.exists(configuration)) {
            throw new IllegalArgumentException("there is no model " + model + ": " + configuration + " does not exist");
        }
        Matcher comment = EXPECTED.matcher(Files.readString(configuration));
        if (!comment.find()) {
            throw new IllegalArgumentException(configuration
                    + " must say in a comment which result is expected: \"Expected: no violation.\" or"
                    + " \"Expected: NAME is violated.\"");
        }
        return Optional.ofNullable(comment.group(1));
    }

    /**
     * Checks all states of a model.
     *
     * @param model the name of its file without {@code .cfg}, which begins with the name of the specification
     * @param workers the number of threads
     * @return the result
     * @throws IllegalArgumentException if the specification or the model contains an error
     */
    public Result check(String model, int workers) throws IOException, InterruptedException {
        String output = run(folder, specification(model), model + ".cfg", workers);
        Optional<String> violated = violated(model, output);
        Matcher states = STATES.matcher(output);
        if (!states.find() || (violated.isEmpty() && !output.contains("No error has been found"))) {
            throw new IllegalArgumentException("TLC cannot check " + model + ":\n" + errors(output));
        }
        return new Result(violated, Long.parseLong(states.group(1)), output);
    }

    /** TLC does not name a violated temporal property, so this returns all that the model lists. */
    private Optional<String> violated(String model, String output) throws IOException {
        Matcher found = NEVER.matcher(output).find()
                ? PROPERTY.matcher(Files.readString(folder.resolve(model + ".cfg")))
                : VIOLATED.matcher(output);
        return found.find() ? Optional.of(found.group(1).strip()) : Optional.empty();
    }

    /** {@return the first lines about an error, or everything if there are none} */
    private static String errors(String output) {
        String found = output.lines()
                .dropWhile(line -> !line.contains("rror"))
                .limit(MAX_ERROR_LINES)
                .collect(Collectors.joining("\n"));
        return found.isEmpty() ? output : found;
    }

    private String specification(String model) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(MODULE) && model.startsWith(name.replace(MODULE, "")))
                    .max(Comparator.comparing(String::length))
                    .orElseThrow(() -> new IllegalArgumentException("the name of the model " + model
                            + " must begin with that of a specification (a .tla file) in " + folder));
        }
    }

    /** {@return what TLC prints about a specification and a configuration, both files in the folder} */
    static String run(Path folder, String specification, String configuration, int workers)
            throws IOException, InterruptedException {
        Path states = Files.createTempDirectory("holdfast-tlc");
        JavaCommand java = JavaCommand.likeThisJvm();
        Process process = new ProcessBuilder(
                        java.java().toString(),
                        "-XX:+UseSerialGC",
                        "-Xmx2g",
                        "-Xss16m",
                        "-cp",
                        Path.of(AgentJar.whereIs(TLC.class)).toString(),
                        TLC.class.getName(),
                        "-workers",
                        Integer.toString(workers),
                        "-metadir",
                        states.toString(),
                        "-config",
                        configuration,
                        specification)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        Reaper.add(process);
        try {
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            process.waitFor();
            return output;
        } finally {
            process.destroyForcibly();
            Reaper.remove(process);
            Folders.delete(states);
        }
    }
}
