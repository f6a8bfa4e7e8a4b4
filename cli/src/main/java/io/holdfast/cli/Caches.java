package io.holdfast.cli;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.process.Executables;
import io.holdfast.cli.process.TemporaryFolder;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates the AOT caches of an installation by running {@link CommandTraining} against {@link NodeTraining}. The caches
 * are written to a work folder, which is renamed only when they are complete. The launcher therefore never finds an
 * incomplete cache.
 *
 * <p>{@code docs/contributors/decisions/0002-quick-commands.md} lists the caches.
 */
final class Caches {
    private static final Duration STEP_LIMIT = Duration.ofMinutes(10);
    private static final int SECONDS_OF_EACH_LOAD = 4;

    /**
     * The free disk space that a training requires. The limit is several times what a training writes, because a node
     * that uses the same disk would stop if the disk became full.
     */
    private static final long NEEDED_DISK_BYTES = 1L << 30;

    /**
     * The name of a marker file in the folder of the caches. It exists if the cache for nodes was created without
     * profiles for the compiler, as with {@code --quick}.
     */
    private static final String QUICK = "quick";

    private final Installation target;
    private final Installation server;
    private final boolean isQuick;
    private final Path work;
    private final Path result;
    private final List<Step> steps = new ArrayList<>();

    private record Step(String name, Process process) {}

    private Caches(Installation target, boolean isQuick, Path work) throws IOException {
        this.target = target;
        this.server = target.hasServer() ? target : Installation.current();
        this.isQuick = isQuick;
        this.work = work;
        this.result = Files.createDirectories(work.resolve("result"));
    }

    /**
     * Creates the caches unless they exist, and deletes those of other builds.
     *
     * @param isQuick whether the cache of nodes may lack the profiles for the compiler, which need a long load
     * @param beforeWork runs before the training starts; does not run if the caches are up to date
     */
    static void make(Installation target, boolean isQuick, Runnable beforeWork)
            throws IOException, InterruptedException {
        if (areCurrent(target, isQuick)) {
            return;
        }
        if (!Files.isWritable(target.folder())) {
            throw CommandFailure.usage("", "cannot write to " + target.folder() + "; run this command as its owner");
        }
        Path lockFile = target.folder().resolve("caches.lock");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            var _ = lock.lock(); // waits for another training
            if (areCurrent(target, isQuick)) {
                return;
            }
            beforeWork.run();
            Path work = target.folder().resolve("training");
            TemporaryFolder.delete(work); // a failed attempt can have left this folder
            long freeBytes = Files.getFileStore(target.folder()).getUsableSpace();
            if (freeBytes < NEEDED_DISK_BYTES) {
                throw failure("the disk of " + target.folder() + " has " + (freeBytes >> 20)
                        + " MiB free, and the training needs " + (NEEDED_DISK_BYTES >> 20) + " MiB; free some space");
            }
            // The nodes of the training have no passwords, but nobody else needs their files.
            Files.createDirectory(
                    work, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            new Caches(target, isQuick, work).create();
            TemporaryFolder.delete(work);
        }
    }

    private static boolean areCurrent(Installation target, boolean isQuick) throws IOException {
        Path caches = target.caches();
        return caches.resolve("full.aot").toFile().lastModified() >= lastChangeOfJars(target)
                && Files.exists(caches.resolve(target.hasServer() ? "node.aot" : "full.aot"))
                && (isQuick || Files.notExists(caches.resolve(QUICK)));
    }

    private static long lastChangeOfJars(Installation installation) throws IOException {
        try (Stream<Path> files = Files.walk(installation.lib())) {
            return files.filter(it -> it.toString().endsWith(".jar"))
                    .mapToLong(it -> it.toFile().lastModified())
                    .max()
                    .orElseThrow();
        }
    }

    private void create() throws IOException, InterruptedException {
        long jarsChanged = lastChangeOfJars(target);
        if (jarsChanged > System.currentTimeMillis()) {
            throw failure("a jar in " + target.lib() + " has a time in the future, so each cache would seem too old");
        }
        Thread stop = new Thread(this::stopSteps);
        Runtime.getRuntime().addShutdownHook(stop);
        try {
            train();
        } finally {
            stopSteps();
            var _ = Runtime.getRuntime().removeShutdownHook(stop);
        }
        if (lastChangeOfJars(target) != jarsChanged) {
            throw failure("the jars in " + target.lib() + " have changed during the training; try again");
        }
        publish();
    }

    private void train() throws IOException, InterruptedException {
        StoredModels.writeAll(result);
        NodeTraining.Endpoints endpoints = NodeTraining.prepare(work);
        boolean hasProfiles = !isQuick && target.hasServer();
        Step nodes = start("nodes", nodeTraining(hasProfiles));
        // Each cache needs much disk space. An installation without the server therefore gets only the cache "full",
        // which all commands can use.
        List<String> caches = target.hasServer() ? List.of("small", "plain", "full") : List.of("full");
        for (String cache : caches) {
            List<String> training = command(
                    "-XX:AOTMode=record",
                    "-XX:AOTConfiguration=" + work.resolve(cache + ".config"),
                    "-Duser.home=" + work,
                    CommandTraining.class.getName(),
                    cache,
                    endpoints.plain(),
                    endpoints.secure(),
                    work.toString(),
                    "true");
            await(start(cache + "-record", cache.equals("full") ? belowWatchdog(training) : training));
        }
        nodes.process().getOutputStream().close();
        if (hasProfiles) {
            await(nodes); // the load needs all processors
        }
        Optional<Step> nodeCache = Optional.empty();
        for (String cache : caches) {
            if (nodeCache.isEmpty() && target.hasServer() && !nodes.process().isAlive()) {
                nodeCache = Optional.of(createNodeCache(nodes));
            }
            await(start(cache + "-create", command(creating(cache))));
            await(start(cache + "-verify", command(verifying(cache))));
        }
        await(nodes);
        if (target.hasServer()) {
            await(nodeCache.isPresent() ? nodeCache.get() : createNodeCache(nodes));
            await(start("node-verify", node(verifying("node"))));
            if (!hasProfiles) {
                Files.createFile(result.resolve(QUICK));
            }
        }
    }

    private List<String> nodeTraining(boolean hasProfiles) throws IOException {
        List<String> words = new ArrayList<>();
        if (target.hasServer()) {
            words.addAll(List.of("-XX:AOTMode=record", "-XX:AOTConfiguration=node.config"));
        }
        if (!hasProfiles) {
            // Record no profiles without the long load. The profiles of a short load would make frequently used code
            // look rarely used, and the JVM of a node would then compile that code later.
            words.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-AOTRecordTraining"));
        }
        words.addAll(
                List.of(NodeTraining.class.getName(), work.toString(), hasProfiles ? "" + SECONDS_OF_EACH_LOAD : "0"));
        return node(words.toArray(String[]::new));
    }

    private Step createNodeCache(Step nodes) throws IOException, InterruptedException {
        await(nodes);
        return start("node-create", node(creating("node")));
    }

    private String[] creating(String cache) {
        return new String[] {
            "-XX:AOTMode=create", "-XX:AOTConfiguration=" + cache + ".config", "-XX:AOTCache=result/" + cache + ".aot"
        };
    }

    /**
     * Returns the JVM options that verify a new cache. A cache is verified only once, after its creation, because a
     * check at each start would take too long.
     */
    private String[] verifying(String cache) {
        return new String[] {
            "-XX:AOTMode=on", "-XX:+VerifySharedSpaces", "-XX:AOTCache=result/" + cache + ".aot", "-version"
        };
    }

    private void publish() throws IOException {
        try (Stream<Path> files = Files.walk(result)) {
            for (Path file : files.toList()) {
                Files.setPosixFilePermissions(
                        file, PosixFilePermissions.fromString(Files.isDirectory(file) ? "rwxr-xr-x" : "rw-r--r--"));
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
                    channel.force(true);
                }
            }
        }
        // The old caches can be removed while they are in use, because a running JVM keeps its cache file open.
        try (DirectoryStream<Path> old = Files.newDirectoryStream(target.folder(), "caches-[0-9]*")) {
            for (Path folder : old) {
                Files.move(folder, work.resolve(folder.getFileName()));
            }
        }
        Files.move(result, target.caches(), StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * {@return a command that runs the given JVM under {@code watchdog.sh}, as the launcher does for {@code run}} If
     * this machine has no bash, the command is returned unchanged.
     */
    private List<String> belowWatchdog(List<String> jvm) throws IOException {
        Optional<Path> bash = Executables.find("bash");
        if (bash.isEmpty()) {
            return jvm;
        }
        Path folder = Files.createDirectory(work.resolve("run"));
        Files.writeString(folder.resolve("status"), "SigIgn:\t0000000000000000\n\nSigBlk:\t0000000000000000\n");
        Files.writeString(folder.resolve("environment"), "PATH=/usr/bin:/bin\0");
        String script = target.lib().resolve("watchdog.sh").toString();
        String classPath = target.classPath("client-jars");
        return Stream.concat(
                        Stream.of(bash.get().toString(), "-p", script, "start", folder.toString(), classPath, ""),
                        jvm.stream())
                .toList();
    }

    private List<String> command(String... words) throws IOException {
        return java(target, "command.options", "client-jars", words);
    }

    private List<String> node(String... words) throws IOException {
        return java(server, "node.options", "node-jars", words);
    }

    private List<String> java(Installation installation, String options, String jars, String... words)
            throws IOException {
        return Stream.concat(
                        Stream.of(
                                installation.javaHome().resolve("bin/java").toString(),
                                "@" + installation.lib().resolve(options),
                                "-Xmx512m",
                                "-Djava.io.tmpdir=" + work,
                                "-Dholdfast.caches=" + result,
                                "-cp",
                                installation.classPath(jars)),
                        Stream.of(words))
                .toList();
    }

    /**
     * Starts one step of the training. The process inherits only the few environment variables that are listed here,
     * because the user's other variables could connect it to a real cluster, a Java agent, or systemd.
     */
    private synchronized Step start(String name, List<String> words) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(work.toFile())
                .redirectErrorStream(true)
                .redirectOutput(work.resolve(name + ".log").toFile());
        Map<String, String> variables = builder.environment();
        variables.keySet().retainAll(List.of("PATH", "LC_ALL", "LC_CTYPE", "LANG", "ROCKSDB_SHAREDLIB_DIR"));
        Step step = new Step(name, builder.start());
        steps.add(step);
        return step;
    }

    private void await(Step step) throws InterruptedException {
        boolean hasEnded = step.process().waitFor(STEP_LIMIT);
        if (!hasEnded || step.process().exitValue() != 0) {
            throw failure("the step " + step.name()
                    + (hasEnded ? " has exited with " + step.process().exitValue() : " takes too long")
                    + "; the logs are in " + work);
        }
    }

    private synchronized void stopSteps() {
        for (Step step : steps) {
            step.process().descendants().forEach(ProcessHandle::destroyForcibly);
            step.process().destroyForcibly();
        }
    }

    private static CommandFailure failure(String why) {
        return new CommandFailure(
                ExitCode.INTERNAL,
                "INTERNAL_ERROR",
                "",
                "cannot create the AOT caches, which only make starts faster: " + why);
    }
}
