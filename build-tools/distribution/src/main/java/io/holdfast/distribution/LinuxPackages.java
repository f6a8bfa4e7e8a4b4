package io.holdfast.distribution;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.TarImage;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.ImageFormat;
import com.google.cloud.tools.jib.api.buildplan.Platform;
import com.google.cloud.tools.jib.api.buildplan.Port;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Builds the Debian packages and the container image from the files of the archive. Each contains a Java runtime with
 * the modules that it needs, and the AOT caches for that runtime.
 *
 * <p>This needs Debian or Ubuntu: the image has no base image, and gets the C library and the shell of this machine.
 */
final class LinuxPackages {
    /**
     * The second line is for diagnosis: jcmd and flight recordings. Without {@code jdk.management.agent}, because with
     * it {@code jlink} does not always create the same file (<a
     * href="https://bugs.openjdk.org/browse/JDK-8392531">JDK-8392531</a>).
     */
    private static final String MODULES = "java.base,java.logging,java.management,java.naming,java.net.http,java.sql,"
            + "jdk.httpserver,jdk.management,jdk.net,jdk.unsupported,"
            + "jdk.jcmd,jdk.jfr,jdk.management.jfr";

    private static final List<String> SYSTEM_PACKAGES =
            List.of("libc6", "libgcc-s1", "libstdc++6", "dash", "coreutils");

    /** The programs of coreutils that the scripts of the Helm chart and people in a container can use. */
    private static final List<String> TOOLS = List.of("cat", "cksum", "mkdir", "mv", "nice", "rm", "sync");

    /**
     * The files of these packages that the image needs. Newer versions of Debian have them in /usr, and a link to it.
     */
    private static final Pattern SYSTEM_FILE =
            Pattern.compile("(?:/usr)?(/lib(?:64)?/(?:[^/]+-linux-gnu[^/]*/)?[^/]+\\.so[.0-9]*|/bin/(?:dash|"
                    + String.join("|", TOOLS) + "))|(/usr/share/doc/[^/]+/copyright)");

    private static final String IMAGE_USER = "7401:7401";
    private static final String DATA = "/var/lib/holdfast";

    private final Path module;
    private final Path target;
    private final Path root;
    private final String version;
    private final Instant time;

    private LinuxPackages(Path module, String version, Instant time) {
        this.module = module;
        this.target = module.resolve("target");
        this.root = target.resolve("linux");
        this.version = version;
        this.time = time;
    }

    /**
     * Builds the packages in the folder {@code target} of this module.
     *
     * @param arguments the folder of this module; the version; the time that all files in the packages get
     */
    public static void main(String[] arguments) throws Exception {
        LinuxPackages packages = new LinuxPackages(Path.of(arguments[0]), arguments[1], Instant.parse(arguments[2]));
        String architecture = packages.run("dpkg", "--print-architecture").strip();
        packages.layOutFiles();
        packages.buildRuntime();
        Path caches = packages.createCaches();
        packages.buildDebianPackage("holdfast", packages.root, architecture);
        packages.buildDebianPackage("holdfast-jobs", packages.layOutFilesForJobs(), architecture);
        packages.buildImage(architecture, caches);
    }

    /** Copies the files of the archive to the places where Debian expects them. */
    private void layOutFiles() throws IOException, InterruptedException {
        run("rm", "-rf", root.toString());
        String name = "holdfast-" + version;
        Path archive = target.resolve(name).resolve(name);
        Path documentation = root.resolve("usr/share/doc/holdfast");
        copy(archive.resolve("bin"), root.resolve("usr/bin"));
        copy(archive.resolve("lib"), root.resolve("usr/lib/holdfast/lib"));
        copy(archive.resolve("share"), root.resolve("usr/share"));
        copy(archive.resolve("config"), documentation.resolve("examples"));
        for (String file : List.of("NOTICE", "THIRD-PARTY.txt", "sbom.json")) {
            copy(archive.resolve(file), documentation.resolve(file));
        }
        Files.createDirectories(root.resolve("lib/systemd"));
        Files.move(documentation.resolve("examples/systemd"), root.resolve("lib/systemd/system"));
        copy(module.resolve("src/main/deb"), root);
        Files.createDirectories(root.resolve("etc/holdfast"));

        Path rocksdb = Path.of("rocksdbjni-" + System.getProperty("rocksdb.version") + ".jar");
        copy(
                target.resolve("linux-lib").resolve(rocksdb),
                root.resolve("usr/lib/holdfast/lib").resolve(rocksdb));
    }

    private void buildRuntime() throws IOException, InterruptedException {
        Path runtime = root.resolve("usr/lib/holdfast/runtime");
        ToolProvider jlink = ToolProvider.findFirst("jlink").orElseThrow();
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        int code = jlink.run(
                writer,
                writer,
                "--add-modules",
                MODULES,
                "--no-header-files",
                "--no-man-pages",
                "--strip-java-debug-attributes",
                "--output",
                runtime.toString());
        if (code != 0) {
            throw new IllegalStateException("jlink failed with code " + code + ": " + output);
        }
        // Without its class archive, the JVM would be very slow with options that do not fit the AOT caches.
        run(runtime.resolve("bin/java").toString(), "-Xshare:dump");
    }

    /** {@return the folder with the AOT caches} */
    private Path createCaches() throws IOException, InterruptedException {
        Path app = root.resolve("usr/lib/holdfast");
        // The JVM can refuse a cache if the jars have other times than during the training.
        run("find", app.resolve("lib").toString(), "-exec", "touch", "--date=@" + time.getEpochSecond(), "{}", "+");
        run("env", "-i", "PATH=/usr/bin:/bin", root + "/usr/bin/holdfast", "make-caches");
        Files.delete(app.resolve("caches.lock"));
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(app, "caches-*")) {
            return folders.iterator().next();
        }
    }

    /** {@return the root of the package for hosts that only run jobs} */
    private Path layOutFilesForJobs() throws IOException, InterruptedException {
        Path jobs = target.resolve("linux-jobs");
        run("rm", "-rf", jobs.toString());
        copy(module.resolve("src/main/deb-jobs"), jobs);
        for (String folder : List.of("usr/bin", "usr/share/man", "usr/share/bash-completion")) {
            copy(root.resolve(folder), jobs.resolve(folder));
        }
        for (String file : List.of("copyright", "NOTICE", "THIRD-PARTY.txt")) {
            copy(root.resolve("usr/share/doc/holdfast/" + file), jobs.resolve("usr/share/doc/holdfast-jobs/" + file));
        }
        run(
                "env",
                "-i",
                "PATH=/usr/bin:/bin",
                "HOLDFAST_JAVA_HOME=" + System.getProperty("java.home"), // it has jlink
                root + "/usr/bin/holdfast",
                "make-package",
                "--jobs-only",
                jobs + "/usr/lib/holdfast");
        return jobs;
    }

    private void buildDebianPackage(String name, Path root, String architecture)
            throws IOException, InterruptedException {
        String debianVersion = version.replace('-', '~'); // so a snapshot or candidate sorts before its release
        Path control = root.resolve("DEBIAN/control");
        long kibibytes;
        try (Stream<Path> files = Files.walk(root)) {
            kibibytes = files.filter(it -> Files.isRegularFile(it, LinkOption.NOFOLLOW_LINKS))
                    .mapToLong(it -> Math.ceilDiv(it.toFile().length(), 1024))
                    .sum();
        }
        String fields = Files.readString(control)
                .replace("KIBIBYTES", Long.toString(kibibytes))
                .replace("VERSION", debianVersion)
                .replace("ARCHITECTURE", architecture);
        Files.delete(control); // it is a link to the source
        Files.writeString(control, fields);
        // The download commands of the manual use the same version for all files.
        String file = name + "_" + version + "_" + architecture + ".deb";
        run(
                "dpkg-deb",
                "--root-owner-group",
                "-Zgzip",
                "--build",
                root.toString(),
                target.resolve(file).toString());
    }

    private void buildImage(String architecture, Path caches) throws Exception {
        Path system = target.resolve("image");
        run("rm", "-rf", system.toString());
        copySystemFiles(system);
        copy(module.resolve("src/main/image"), system);
        Files.createDirectories(system.resolve("tmp"));
        Files.createDirectories(system.resolve(DATA.substring(1)));

        Path file = target.resolve("holdfast-" + version + "-image.tar");
        Files.deleteIfExists(file);
        String tag = "holdfast:" + version;
        Jib.fromScratch()
                .setFormat(ImageFormat.OCI)
                .setPlatforms(Set.of(new Platform(architecture, "linux")))
                .setCreationTime(time)
                .addFileEntriesLayer(layer("system", system, "/"))
                .addFileEntriesLayer(
                        layer("runtime", root.resolve("usr/lib/holdfast/runtime"), "/usr/lib/holdfast/runtime"))
                .addFileEntriesLayer(layer("libraries", root.resolve("usr/lib/holdfast/lib"), "/usr/lib/holdfast/lib"))
                .addFileEntriesLayer(layer("caches", caches, "/usr/lib/holdfast/" + caches.getFileName()))
                .addFileEntriesLayer(layer("command", root.resolve("usr/bin"), "/usr/bin"))
                .addFileEntriesLayer(
                        layer("licenses", root.resolve("usr/share/doc/holdfast"), "/usr/share/doc/holdfast"))
                .setEnvironment(Map.of("PATH", "/usr/bin:/bin", "LC_ALL", "C.UTF-8", "HOME", DATA))
                .setUser(IMAGE_USER)
                .setWorkingDirectory(AbsoluteUnixPath.get(DATA))
                .setVolumes(AbsoluteUnixPath.get(DATA))
                .setExposedPorts(Port.tcp(7401), Port.tcp(7411), Port.tcp(7431))
                .setEntrypoint("/usr/bin/holdfast")
                .setProgramArguments("server", "--config", "/etc/holdfast/node.yaml")
                .containerize(Containerizer.to(TarImage.at(file).named(tag))
                        .setOfflineMode(true)
                        .setBaseImageLayersCache(target.resolve("jib"))
                        .setApplicationLayersCache(target.resolve("jib")));
        addDockerIndex(file, tag);
    }

    /** Adds the index that {@code docker load} needs before Docker 29. The image specification allows more files. */
    private void addDockerIndex(Path image, String tag) throws IOException, InterruptedException {
        String index = run("tar", "--extract", "--to-stdout", "--file", image.toString(), "index.json");
        List<String> manifest = blobs(index);
        List<String> parts = blobs(run("tar", "--extract", "--to-stdout", "--file", image.toString(), manifest.get(0)));
        Path file = target.resolve("manifest.json");
        Files.writeString(
                file,
                "[{\"Config\":\"" + parts.get(0) + "\",\"RepoTags\":[\"" + tag + "\"],\"Layers\":[\""
                        + String.join("\",\"", parts.subList(1, parts.size())) + "\"]}]");
        run(
                "tar",
                "--append",
                "--file=" + image,
                "--directory=" + target,
                "--owner=0",
                "--group=0",
                "--mode=644",
                "--mtime=@" + time.getEpochSecond(),
                file.getFileName().toString());
        Files.delete(file);
    }

    /** {@return the files of an image to which this JSON refers, in its order} */
    private static List<String> blobs(String json) {
        return Pattern.compile("sha256:([0-9a-f]{64})")
                .matcher(json)
                .results()
                .map(it -> "blobs/sha256/" + it.group(1))
                .toList();
    }

    /** Copies the C library, the shell and its tools, with the records from which scanners learn their versions. */
    private void copySystemFiles(Path system) throws IOException, InterruptedException {
        Path records = Files.createDirectories(system.resolve("var/lib/dpkg/status.d"));
        for (String name : systemPackages()) {
            Files.writeString(records.resolve(name), run("dpkg-query", "--status", name));
            for (String file : run("dpkg-query", "--listfiles", name).lines().toList()) {
                Matcher matcher = SYSTEM_FILE.matcher(file);
                if (matcher.matches()) {
                    String place = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
                    Path copy = system.resolve(place.substring(1).replace("bin/dash", "bin/sh"));
                    Files.createDirectories(copy.getParent());
                    Files.copy(Path.of(file), copy);
                }
            }
        }
    }

    /** {@return the packages for the image, with those of the libraries that the tools need on this machine} */
    private Set<String> systemPackages() throws IOException, InterruptedException {
        Set<String> packages = new TreeSet<>(SYSTEM_PACKAGES);
        for (String tool : TOOLS) {
            Matcher library = Pattern.compile("=> (?:/usr)?(/\\S+)").matcher(run("ldd", "/bin/" + tool));
            while (library.find()) {
                String owner = run("dpkg-query", "--search", "*" + library.group(1));
                packages.add(owner.substring(0, owner.indexOf(':')));
            }
        }
        return packages;
    }

    /** {@return all files of a folder; what the image's user writes to belongs to that user} */
    private FileEntriesLayer layer(String name, Path folder, String place) throws IOException {
        FileEntriesLayer.Builder layer = FileEntriesLayer.builder().setName(name);
        try (Stream<Path> content = Files.list(folder)) {
            for (Path part : content.sorted().toList()) {
                layer.addEntryRecursive(
                        part,
                        AbsoluteUnixPath.get(place).resolve(part.getFileName()),
                        (file, path) -> FilePermissions.fromOctalString(
                                path.toString().equals("/tmp") ? "777" : Files.isExecutable(file) ? "755" : "644"),
                        (file, path) -> time,
                        (file, path) -> path.toString().equals(DATA) ? IMAGE_USER : "0:0");
            }
        }
        return layer.build();
    }

    /** Copies a file, or the content of a folder. Hard links save time and space. */
    private void copy(Path from, Path to) throws IOException, InterruptedException {
        Files.createDirectories(to.getParent());
        run("cp", "--recursive", "--link", "--force", "--no-target-directory", from.toString(), to.toString());
    }

    private String run(String... command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        // dpkg-deb gives this time to all newer files.
        builder.environment().put("SOURCE_DATE_EPOCH", Long.toString(time.getEpochSecond()));
        builder.environment().put("LC_ALL", "C.UTF-8");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        int code = process.waitFor();
        if (code != 0) {
            throw new IOException(String.join(" ", command) + " failed with code " + code + ": " + output);
        }
        return output;
    }
}
