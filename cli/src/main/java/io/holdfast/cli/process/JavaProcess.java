package io.holdfast.cli.process;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Starts other JVMs with the Java and the class path of this one: nodes, and the workers of the demo. */
public final class JavaProcess {

    private JavaProcess() {}

    /**
     * Prepares a process.
     *
     * @param before words before the java command, such as {@code setsid}; empty for none
     * @param options options of the JVM
     * @param mainClass the full name of the main class
     * @param arguments the arguments of the main class
     * @return the builder, to which the caller adds folder, environment and output
     */
    public static ProcessBuilder builder(
            List<String> before, List<String> options, String mainClass, List<String> arguments) {
        List<String> words = new ArrayList<>(before);
        words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        words.add("--sun-misc-unsafe-memory-access=allow");
        words.addAll(options);
        words.add(mainClass);
        words.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(words);
        // In the environment, because it would hide the rest of the command line in the output of ps.
        builder.environment().put("CLASSPATH", absoluteClassPath());
        return builder;
    }

    /**
     * Prepares another call of the launcher, with the same Java and the same build.
     *
     * @param before words before the launcher, such as {@code setsid}; empty for none
     * @param arguments the command and its arguments
     * @return the builder; empty if the launcher has not started this process
     */
    public static Optional<ProcessBuilder> launcher(List<String> before, List<String> arguments) {
        return Optional.ofNullable(System.getProperty("holdfast.launcher")).map(launcher -> {
            List<String> words = new ArrayList<>(before);
            words.add(launcher);
            words.addAll(arguments);
            ProcessBuilder builder = new ProcessBuilder(words);
            builder.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
            builder.environment().put("HOLDFAST_BUILD", "never");
            return builder;
        });
    }

    private static String absoluteClassPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
