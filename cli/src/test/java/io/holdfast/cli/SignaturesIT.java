package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code build-tools/Signatures.java}, the check of the public API against the releases. */
class SignaturesIT {
    private static final String RELEASED = """
            public interface Listener { void lost(); }
            public static class Lock implements Cloneable {
                public java.util.List<String> names() { return null; }
                public void release() {}
            }
            public enum Mode { SHARED, EXCLUSIVE }
            public record Gone() {}
            """;

    @TempDir
    Path folder;

    @Test
    void it_allows_additions_and_reports_each_kind_of_break() throws Exception {
        assertThat(check("released", RELEASED, 1)).contains("describes no release");
        Files.move(
                folder.resolve("api.txt"),
                Files.createDirectory(folder.resolve("api")).resolve("1.0.0.txt"));

        String extended = RELEASED.replace("void lost();", "void lost(); default void renewed() {}")
                .replace("EXCLUSIVE", "EXCLUSIVE, UPGRADE")
                .replace("public void release", "public void renew() {} public void release");
        assertThat(check("extended", extended, 0)).isEmpty();

        String broken = """
                public interface Listener { void lost(); void renewed(); }
                public static final class Lock {
                    public java.util.List<Integer> names() { return null; }
                    public void release() throws Exception {}
                }
                public enum Mode { SHARED }
                record Gone() {}
                """;
        assertThat(check("broken", broken, 1))
                .contains(
                        "Listener: subclasses must implement renewed(), which is new",
                        "Lock has lost: can be extended",
                        "Lock has lost: is a Cloneable",
                        "Lock has lost: java.util.List<String> names()",
                        "Lock has lost: void release()",
                        "Mode EXCLUSIVE",
                        "Gone was removed or is no longer public");
    }

    private String check(String version, String types, int exitCode) throws IOException, InterruptedException {
        Path classes = Files.createDirectory(folder.resolve(version));
        Path source = Files.writeString(
                classes.resolve("Api.java"), "package io.holdfast.sample; public class Api {" + types + "}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", classes.toString(), source.toString()))
                .isZero();
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classes.toString(),
                        "../build-tools/Signatures.java",
                        classes.toString(),
                        folder.resolve("api").toString(),
                        folder.resolve("api.txt").toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
