package io.holdfast.cli;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.process.Executables;
import io.holdfast.cli.process.JavaProcess;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates the AOT caches with which commands start: it runs {@link CommandTraining} on temporary nodes. The launcher
 * decides when that happens, and whether it can use the result.
 *
 * <p>The folder of a build then contains {@code main.aot}, {@code small.aot} for the help and the second JVM of
 * {@code run}, and the empty file {@code complete}, which is written last.
 */
final class CommandCache {
    private static final List<String> CACHES = List.of("main.aot", "small.aot");
    private static final String TLS = "tls: {certificate: node.pem, key: node.key, ca: ca.pem, client-ca: ca.pem}\n";
    private static final Duration TIME_LIMIT = Duration.ofMinutes(20);

    /** Several times what a training writes, because a node on the same disk stops if that is full. */
    private static final long NEEDED_DISK_BYTES = 512L << 20;

    /** A user can have several installations, whose caches are in the same place. */
    private static final int KEPT_BUILDS = 3;

    private final Path lib;
    private final Path work;
    private final String java =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();
    private final String classPath;

    private CommandCache(Path lib, Path work) throws IOException {
        this.lib = lib;
        this.work = work;
        this.classPath = Files.readAllLines(lib.resolve("client-jars")).stream()
                .map(jar -> lib.resolve(jar).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /**
     * Creates the caches, or starts a process that does.
     *
     * @param arguments {@code now} or {@code background}; the folder of the jars; an empty folder for this attempt, in
     *     the folder of the build. After a failure, it contains the file {@code log}
     */
    public static void main(String[] arguments) throws Exception {
        Path lib = Path.of(arguments[1]);
        Path attempt = Path.of(arguments[2]);
        if (arguments[0].equals("background")) {
            startInBackground(lib, attempt);
            return;
        }
        CompletableFuture.delayedExecutor(TIME_LIMIT.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> exit(1));
        Path build = attempt.resolve("..").normalize();
        Path complete = build.resolve("complete");
        long begunMillis = System.currentTimeMillis();
        try (FileChannel lock =
                FileChannel.open(build.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            var unused = lock.lock(); // waits for another training
            Files.createDirectories(attempt);
            if (complete.toFile().lastModified() < begunMillis) {
                train(lib, build, attempt);
            }
            TemporaryFolder.delete(attempt);
        } catch (Exception e) {
            e.printStackTrace();
            exit(1);
        }
        exit(0);
    }

    private static void train(Path lib, Path build, Path attempt) throws Exception {
        deleteOld(build.resolve("..").normalize(), "command-[0-9]*-[0-9]*", build, KEPT_BUILDS - 1);
        deleteOld(build, "attempt-*", attempt, 0);
        long free = Files.getFileStore(attempt).getUsableSpace();
        if (free < NEEDED_DISK_BYTES) {
            throw new IOException("the disk of " + build + " has " + (free >> 20) + " MiB free, and a training needs "
                    + (NEEDED_DISK_BYTES >> 20) + " MiB; free some space");
        }
        try (TemporaryFolder work = new TemporaryFolder(Files.createTempDirectory(attempt, "work"))) {
            System.setProperty("java.io.tmpdir", work.path().toString());
            new CommandCache(lib, work.path()).createIn(build);
        }
    }

    private static void exit(int code) {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        System.exit(code);
    }

    /**
     * The new process has none of the caller's descriptors, which a shell could not ensure. It leads a session, so a
     * {@code holdfast run} above it does not wait for it.
     */
    private static void startInBackground(Path lib, Path attempt) throws IOException {
        List<String> before = new ArrayList<>(Executables.ownSession().orElse(List.of()));
        Executables.find("nice").ifPresent(nice -> before.addAll(List.of(nice.toString(), "-n", "19")));
        JavaProcess.builder(
                        before,
                        List.of("@" + lib.resolve("command.options"), "-Xmx256m"),
                        CommandCache.class.getName(),
                        List.of("now", lib.toString(), attempt.toString()))
                .directory(attempt.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(attempt.resolve("log").toFile())
                .start();
    }

    /** Deletes the folders that match a pattern, except for the own one and some of the newest. */
    private static void deleteOld(Path parent, String pattern, Path own, int kept) throws IOException {
        List<Path> others = new ArrayList<>();
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, pattern)) {
            folders.forEach(others::add);
        }
        others.removeIf(it -> it.getFileName().equals(own.getFileName()));
        others.sort(Comparator.comparingLong(it -> -it.toFile().lastModified()));
        for (Path folder : others.stream().skip(kept).toList()) {
            TemporaryFolder.delete(folder);
        }
    }

    private void createIn(Path build) throws Exception {
        long jarsChanged = lastChangeOfJars();
        if (jarsChanged > System.currentTimeMillis()) {
            throw new IOException("a file in " + lib + " has a time in the future, so each cache would seem too old");
        }
        recordCommands();
        // The nodes have stopped, so this needs no more memory.
        run(java("-XX:AOTMode=create", "-XX:AOTConfiguration=main.config", "-XX:AOTCache=main.aot"));
        run(java("-XX:AOTMode=record", "-XX:AOTConfiguration=small.config", CommandTraining.class.getName()));
        run(java("-XX:AOTMode=create", "-XX:AOTConfiguration=small.config", "-XX:AOTCache=small.aot"));
        // Nothing checks the caches before each use, which would take too long.
        for (String cache : CACHES) {
            run(java("-XX:AOTMode=on", "-XX:+VerifySharedSpaces", "-XX:AOTCache=" + cache, "-version"));
        }
        if (lastChangeOfJars() != jarsChanged) {
            throw new IOException("the jars in " + lib + " have changed during the training");
        }
        Files.deleteIfExists(build.resolve("complete"));
        for (String cache : CACHES) {
            try (FileChannel file = FileChannel.open(work.resolve(cache), StandardOpenOption.READ)) {
                file.force(true);
            }
            Files.move(work.resolve(cache), build.resolve(cache), StandardCopyOption.ATOMIC_MOVE);
        }
        Files.createFile(build.resolve("complete"));
    }

    private long lastChangeOfJars() throws IOException {
        try (Stream<Path> files = Files.walk(lib)) {
            return files.mapToLong(it -> it.toFile().lastModified()).max().orElseThrow();
        }
    }

    private void recordCommands() throws Exception {
        CertificateFiles.make(work, List.of("node"), Map.of("node", List.of(TrainingNodes.HOST)));
        Files.writeString(work.resolve("token"), "training-token-0123456789");
        List<MemberConfig> plain =
                Stream.of("n1", "n2", "n3").map(TrainingNodes::member).toList();
        MemberConfig secure = TrainingNodes.member("secure");
        Map<String, String> configurations = new HashMap<>();
        plain.forEach(it -> configurations.put(it.id(), ConfigText.of("plain", it.id(), Path.of(it.id()), plain)));
        configurations.put(
                secure.id(), ConfigText.of("secure", secure.id(), Path.of(secure.id()), List.of(secure)) + TLS);
        List<String> training = belowWatchdog(java(
                "-XX:AOTMode=record",
                "-XX:AOTConfiguration=" + work.resolve("main.config"),
                "-Duser.home=" + work,
                CommandTraining.class.getName(),
                plain.stream().map(it -> it.client().toString()).collect(Collectors.joining(",")),
                secure.client().toString(),
                work.toString(),
                "true"));
        var unused = TrainingNodes.run(work, configurations, () -> run(training));
    }

    /** {@return the words that start a JVM as the launcher does for {@code run}, if this machine can do that} */
    private List<String> belowWatchdog(List<String> jvm) throws IOException {
        Optional<Path> bash = Executables.find("bash");
        if (bash.isEmpty()) {
            return jvm;
        }
        Path folder = Files.createDirectory(work.resolve("run"));
        Files.writeString(folder.resolve("status"), "SigIgn:\t0000000000000000\n\nSigBlk:\t0000000000000000\n");
        Files.writeString(folder.resolve("environment"), "PATH=/usr/bin:/bin\0");
        String script = lib.resolve("watchdog.sh").toString();
        return Stream.concat(
                        Stream.of(bash.get().toString(), "-p", script, "start", folder.toString(), classPath, ""),
                        jvm.stream())
                .toList();
    }

    private List<String> java(String... words) {
        return Stream.concat(
                        Stream.of(java, "@" + lib.resolve("command.options"), "-Xmx256m", "-cp", classPath),
                        Stream.of(words))
                .toList();
    }

    private void run(List<String> command) throws IOException, InterruptedException {
        int code = new ProcessBuilder(command)
                .directory(work.toFile())
                .inheritIO()
                .start()
                .waitFor();
        if (code != 0) {
            throw new IOException("exit code " + code + " of " + String.join(" ", command));
        }
    }
}
