package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The files that the launcher starts: the folder {@code lib}, the AOT caches, and in some packages a Java runtime.
 *
 * @param folder the absolute path of the folder that contains them
 * @param javaHome the Java that runs them
 */
record Installation(Path folder, Path javaHome) {
    /**
     * The modules of the Java runtime in the package without the server. The list also covers the class of
     * {@code guard}, because the help and the shell completion load that class.
     */
    private static final String MODULES_FOR_JOBS = "java.base,java.logging,java.naming,java.sql,jdk.unsupported";

    /** {@return the installation from which this process runs} */
    static Installation current() {
        Path jar = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
        if (!Files.exists(jar.resolveSibling("client-jars"))) {
            throw CommandFailure.usage("", "this command works only if the launcher 'holdfast' starts it");
        }
        return new Installation(
                jar.resolve("../..").toAbsolutePath().normalize(), Path.of(System.getProperty("java.home")));
    }

    Path lib() {
        return folder.resolve("lib");
    }

    /** {@return the folder in which the launcher looks for the AOT caches} */
    Path caches() throws IOException {
        Path id = lib().resolve("build-id");
        String build = Files.exists(id) ? Files.readString(id).strip().split(" ", 2)[0] : "";
        return folder.resolve("caches-" + System.getProperty("java.version") + "-" + build);
    }

    boolean hasServer() {
        return Files.exists(lib().resolve("node-jars"));
    }

    /** {@return the class path of the jars that a file in {@code lib/} lists, such as {@code client-jars}} */
    String classPath(String list) throws IOException {
        return Files.readAllLines(lib().resolve(list)).stream()
                .map(jar -> lib().resolve(jar).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Copies the whole program, with RocksDB's native code only for this platform. */
    Installation copyTo(Path target) throws IOException {
        Installation copy = new Installation(target, javaHome);
        try (Stream<Path> files = Files.walk(lib())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copied = copy(lib().relativize(file).toString(), copy);
                if (copied.getFileName().toString().startsWith("rocksdbjni-")) {
                    removeOtherPlatforms(copied);
                }
            }
        }
        return copy;
    }

    /** Copies the commands that only send requests, and creates a Java runtime for them. */
    Installation copyForJobsTo(Path target) throws IOException, InterruptedException {
        Path jlink = javaHome.resolve("bin/jlink");
        if (!Files.isExecutable(jlink)) {
            throw CommandFailure.usage(
                    "jobs-only",
                    javaHome + " has no jlink, which creates the Java runtime; set HOLDFAST_JAVA_HOME to a JDK");
        }
        Installation copy = new Installation(target, target.resolve("runtime"));
        List<String> jars = Files.readAllLines(lib().resolve("client-jars"));
        try (Stream<Path> files = Files.list(lib())) {
            for (String name : files.map(it -> it.getFileName().toString()).toList()) {
                if (jars.contains(name) || name.matches("client-jars|build-id|command\\.options|.*\\.sh")) {
                    var _ = copy(name, copy);
                }
            }
        }
        Process link = new ProcessBuilder(
                        jlink.toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "--add-modules=" + MODULES_FOR_JOBS,
                        "--no-header-files",
                        "--no-man-pages",
                        "--strip-java-debug-attributes",
                        "--compress=zip-6",
                        "--output=" + copy.javaHome)
                .redirectErrorStream(true)
                .start();
        String output = link.inputReader(UTF_8).readAllAsString();
        if (link.waitFor() != 0) {
            throw new CommandFailure(
                    ExitCode.INTERNAL,
                    "INTERNAL_ERROR",
                    "",
                    jlink + " cannot create a Java runtime: " + output.strip());
        }
        return copy;
    }

    /**
     * Copies a file of {@code lib/}, and keeps its modification time. An AOT cache is used only if no jar is newer than
     * the cache.
     */
    private Path copy(String name, Installation to) throws IOException {
        Path file = to.lib().resolve(name);
        Files.createDirectories(file.getParent());
        return Files.copy(lib().resolve(name), file, StandardCopyOption.COPY_ATTRIBUTES);
    }

    private static void removeOtherPlatforms(Path jar) throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(jar);
                Stream<Path> files = Files.list(zip.getPath("/"))) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (name.startsWith("librocksdbjni") && !name.equals(StateStore.nativeLibraryName())) {
                    Files.delete(file);
                }
            }
        }
    }
}
