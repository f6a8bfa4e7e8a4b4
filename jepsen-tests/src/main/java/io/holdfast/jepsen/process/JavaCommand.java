package io.holdfast.jepsen.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a JVM is started.
 *
 * @param java the executable
 * @param jvmArguments the options of the JVM
 * @param classPath with the classes of the product
 */
public record JavaCommand(Path java, List<String> jvmArguments, String classPath) {
    /** Without this, Netty uses slower buffers. */
    private static final String ALLOW_UNSAFE = "-Dsun.misc.unsafe.memory.access=allow";

    /** The launcher reads the same file. */
    private static final String NODE_OPTIONS = "/io/holdfast/cli/node.options";

    /** Copies the list. */
    public JavaCommand {
        jvmArguments = List.copyOf(jvmArguments);
    }

    /** {@return the JDK and the class path of this JVM without test classes, and options for a small machine} */
    public static JavaCommand likeThisJvm() {
        return new JavaCommand(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                List.of(
                        "--enable-native-access=ALL-UNNAMED",
                        ALLOW_UNSAFE,
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Xms64m",
                        "-Xmx512m"),
                // A node must not find files of tests, such as their log settings. Netty would load Bouncy Castle.
                filtered(
                        System.getProperty("java.class.path"),
                        name -> !name.matches("test-classes|bc[a-z]+-jdk18on-.*")));
    }

    /** {@return the JDK of this JVM with the options of {@code holdfast server}} */
    public static JavaCommand likeTheLauncher(String classPath) {
        try (InputStream file = Objects.requireNonNull(JavaCommand.class.getResourceAsStream(NODE_OPTIONS))) {
            List<String> options = new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("-"))
                    .toList();
            return new JavaCommand(likeThisJvm().java(), options, classPath);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + NODE_OPTIONS, e);
        }
    }

    /**
     * {@return the same with the jars of the command {@code holdfast} in another checkout}
     *
     * @throws IllegalArgumentException if that checkout is not built
     */
    public JavaCommand ofCheckout(Path checkout) {
        Path jars = checkout.toAbsolutePath().resolve("cli/target/holdfast/lib");
        if (!Files.isDirectory(jars)) {
            throw new IllegalArgumentException(checkout + " is not a built checkout of Holdfast: " + jars
                    + " does not exist. Run ./holdfast --version there");
        }
        return new JavaCommand(java, jvmArguments, jars + File.separator + "*");
    }

    /** {@return the same with a class archive; if the archive does not fit, the JVM only starts more slowly} */
    JavaCommand reading(Path archive) {
        return with("-XX:SharedArchiveFile=" + archive).with("-Xlog:cds*=off");
    }

    /** {@return the same with another option of the JVM} */
    public JavaCommand with(String jvmArgument) {
        return new JavaCommand(
                java,
                Stream.concat(jvmArguments.stream(), Stream.of(jvmArgument)).toList(),
                classPath);
    }

    /** {@return the same with classes that replace others of the same name} */
    public JavaCommand withFirst(Path jar) {
        return new JavaCommand(java, jvmArguments, jar + File.pathSeparator + classPath);
    }

    /**
     * Makes the entries absolute, because a process may start in another folder. Removes empty entries, which mean the
     * present folder: a {@link ClassArchive} does not work with folders.
     */
    private static String filtered(String classPath, Predicate<String> keep) {
        return Arrays.stream(classPath.split(File.pathSeparator, -1))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Path.of(entry).toAbsolutePath())
                .filter(entry -> keep.test(String.valueOf(entry.getFileName())))
                .map(Path::toString)
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** {@return the whole command line} */
    public List<String> running(String mainClass, String... arguments) {
        List<String> line = new ArrayList<>();
        line.add(java.toString());
        line.addAll(jvmArguments);
        line.add("-cp");
        line.add(classPath);
        line.add(mainClass);
        line.addAll(List.of(arguments));
        return line;
    }
}
