package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks of the public API, in a repository whose release 1.0.0 has a small manual. */
class ApiCheckIT {
    private static final Path TOOLS = Path.of("../build-tools").toAbsolutePath();

    private static final String MANUAL = """
            A `Listener` gets a `Lock`, and `Gone` tells whether it is `EXCLUSIVE`. Have patience.

            ```java
            new Api.Options(1).names();
            lock.release();
            ```

            Python has `try_lock(name, wait=0)`, and Node.js has `tryLock` with `ttlMs`. Go has `Acquire`.
            """;

    private static final String RELEASED = """
            public interface Listener { void lost(); }
            public static class Lock implements Cloneable {
                public java.util.List<String> names() { return null; }
                public void release() {}
            }
            public enum Mode { SHARED, EXCLUSIVE }
            public record Gone() {}
            public record Options(int size) { public Options() { this(0); } }
            public record Result(int size) { public Result() { this(0); } public void patience() {} }
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void release() throws Exception {
        Path scripts = Files.createDirectories(folder.resolve("build-tools/api"));
        Files.copy(TOOLS.resolve("api/breaks"), scripts.resolve("breaks"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createDirectories(folder.resolve("docs/contributors"));
        Files.writeString(folder.resolve("docs/README.md"), MANUAL);
        Files.writeString(folder.resolve("docs/contributors/testing.md"), "`patience()` and `new Result()`\n");
        Files.writeString(folder.resolve("CHANGELOG.md"), "# Changelog\n\n- `release` and `try_lock` are new.\n");
        run(0, "sh", "-ec", """
                git init -q && git add .
                git -c user.name=test -c user.email=test@example.org -c commit.gpgSign=false commit -qm Release
                git update-ref refs/tags/v1.0.0 HEAD
                rm docs/README.md
                """);
    }

    @Test
    void a_documented_java_name_changes_only_with_an_entry_in_the_changelog() throws Exception {
        assertThat(checkJava(RELEASED, 1)).contains("describes 0 releases");
        Files.move(
                folder.resolve("api.txt"),
                Files.createDirectory(folder.resolve("api")).resolve("1.0.0.txt"));

        String compatible = RELEASED.replace("void lost();", "void lost(); default void renewed() {}")
                .replace("EXCLUSIVE", "EXCLUSIVE, UPGRADE")
                .replace("public Result() { this(0); } public void patience() {}", "");
        assertThat(checkJava(compatible, 0)).isEmpty();

        String broken = """
                public interface Listener { void lost(); void renewed(); }
                public static final class Lock {
                    public java.util.List<Integer> names() { return null; }
                    public void release() throws Exception {}
                }
                public enum Mode { SHARED }
                record Gone() {}
                public record Options(int size) {}
                """;
        assertThat(checkJava(broken, 1))
                .contains(
                        "Listener: subclasses must implement renewed(), which is new",
                        "Lock has lost: can be extended",
                        "Lock has lost: is a Cloneable",
                        "Lock has lost: java.util.List<String> names()",
                        "Lock has lost: void release()",
                        "Java: the user docs of release 1.0.0 show `EXCLUSIVE`",
                        "show `new Options`",
                        "Gone was removed or is no longer public",
                        "CHANGELOG.md")
                .doesNotContain("Result");

        addToChangelog("""
                - Java: `Listener`, `Lock.names()`, `Lock.release()`, `Mode.EXCLUSIVE`,
                  `Gone` and `new Api.Options()` have changed.
                """);
        assertThat(checkJava(broken, 0)).isEmpty();
    }

    @Test
    void the_same_rule_holds_for_the_other_clients() throws Exception {
        String python = "h.Client\nh.Client.try_lock\nh.Client.try_lock takes wait=\nh.Client.try_lock takes spin=\n";
        String withoutWait = python.replace("h.Client.try_lock takes wait=\n", "");
        assertThat(check("Python", python, python.replace("spin", "poll"), 0)).isEmpty();
        assertThat(check("Python", python, withoutWait, 1)).contains("show `wait`");
        assertThat(check("Python", python, python + "h.Client.try_lock needs ttl\n", 1))
                .contains("show `try_lock`", "new: h.Client.try_lock needs ttl");
        assertThat(check("Go", "h.Client\n*h.Client.Acquire is func() ()\n", "h.Client\n", 1))
                .contains("show `Acquire`");

        String node = "type Client\ntype Client.tryLock\ntype Client.tryLock(2)\ntype Client.tryLock(2).ttlMs\n";
        addToChangelog("- Java: `tryLock` is gone.\n- Python: `wait` is gone, and so is tryLock of Node.js.\n");
        assertThat(check("Python", python, withoutWait, 0)).isEmpty();
        assertThat(check("Node.js", node, "type Client\n", 1))
                .contains("Node.js: the user docs of release 1.0.0 show `tryLock`", "removed: type Client.tryLock");
        addToChangelog("- Node.js: `tryLock` is gone.\n");
        assertThat(check("Node.js", node, "type Client\n", 0)).isEmpty();
    }

    @Test
    void each_change_of_the_protocol_needs_an_entry_in_the_changelog() throws Exception {
        String check = "printf 'gRPC\\tHold\\tHold has lost a field\\n' | build-tools/api/breaks 1.0.0";
        assertThat(run(1, "sh", "-c", check)).contains("Hold has lost a field");
        addToChangelog("- `Hold` has no `ttl`.\n");
        assertThat(run(0, "sh", "-c", check)).isEmpty();
    }

    private void addToChangelog(String entries) throws IOException {
        Files.writeString(folder.resolve("CHANGELOG.md"), entries, StandardOpenOption.APPEND);
    }

    private String check(String language, String released, String present, int exitCode) throws Exception {
        Files.writeString(folder.resolve("old"), released);
        Files.writeString(folder.resolve("new"), present);
        String script = "\"$0\" \"$1\" old new >changes && build-tools/api/breaks 1.0.0 <changes";
        return run(exitCode, "sh", "-c", script, TOOLS.resolve("api/compare").toString(), language);
    }

    private String checkJava(String types, int exitCode) throws Exception {
        Path classes = Files.createTempDirectory(folder, "classes");
        Path source = Files.writeString(
                classes.resolve("Api.java"), "package io.holdfast.sample; public class Api {" + types + "}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", classes.toString(), source.toString()))
                .isZero();
        return run(
                exitCode,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classes.toString(),
                TOOLS.resolve("Signatures.java").toString(),
                classes.toString(),
                "api",
                "api.txt",
                "build-tools/api/breaks");
    }

    private String run(int exitCode, String... command) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(it -> it.startsWith("GIT_")); // a hook of Git names the real repository
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
