package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.snapshot.StateStore;
import io.holdfast.testing.RealHoldfast;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code install} script, and the command that it installs. */
class InstallIT {
    private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

    @TempDir
    Path folder;

    @Test
    void the_installed_command_needs_nothing_of_the_checkout() throws IOException, InterruptedException {
        Path prefix = folder.resolve("my programs");

        assertThat(run(CHECKOUT.resolve("install").toString(), "--no-caches", "--prefix", prefix.toString()))
                .contains("Installed " + prefix.resolve("bin/holdfast"));
        // Again, as for an upgrade.
        run(CHECKOUT.resolve("install").toString(), "--no-caches", "--prefix=" + prefix);

        String command = prefix.resolve("bin/holdfast").toString();
        assertThat(run(command, "--version")).matches("holdfast \\d\\S+ commit \\S+ \\(Java \\S+\\)\n");
        assertThat(prefix.resolve("share/bash-completion/completions/holdfast"))
                .content()
                .contains("complete -F");
        String verbose = run("sh", "-x", command, "--version");
        assertThat(verbose).contains("-cp " + prefix).doesNotContain(CHECKOUT.toString());
        assertThat(prefix.resolve("lib")).isDirectoryNotContaining("glob:**.{old,new}");
        try (var jars = Files.newDirectoryStream(prefix.resolve("lib/holdfast/lib"), "rocksdbjni-*");
                ZipFile rocksdb = new ZipFile(jars.iterator().next().toFile())) {
            assertThat(rocksdb.stream().map(ZipEntry::getName).filter(it -> it.startsWith("librocksdbjni")))
                    .containsExactly(StateStore.nativeLibraryName());
        }
    }

    @Test
    void a_host_for_jobs_needs_no_server_and_no_jdk() throws Exception {
        Path prefix = folder.resolve("jobs");
        run(CHECKOUT.resolve("install").toString(), "--jobs-only", "--no-caches", "--prefix=" + prefix);
        String command = prefix.resolve("bin/holdfast").toString();

        assertThat(prefix.resolve("lib/holdfast/lib")).isDirectoryNotContaining("glob:**/{rocksdb,ratis,netty}*");
        try (RealHoldfast node = RealHoldfast.start()) {
            String job = "exec 2>&1; sh -x \"$0\" run job --schedule @daily --timeout 1m --endpoints $1 echo it ran";
            assertThat(run("sh", "-c", job, command, node.endpoint()))
                    .contains(prefix + "/lib/holdfast/runtime/bin/java")
                    .endsWith("it ran\n");
        }
        assertThat(run(2, command, "server")).contains("'server' needs the whole program");
    }

    @Test
    void a_wrong_argument_is_named() throws IOException, InterruptedException {
        assertThat(run(2, CHECKOUT.resolve("install").toString(), "--perfix", "x"))
                .contains("unknown argument '--perfix'");
        assertThat(run(
                        2,
                        CHECKOUT.resolve("install").toString(),
                        "--prefix",
                        CHECKOUT.resolve("cli/target/x").toString()))
                .contains("inside the checkout");
        assertThat(Files.exists(CHECKOUT.resolve("cli/target/x/lib/holdfast"))).isFalse();
    }

    private String run(String... words) throws IOException, InterruptedException {
        return run(0, words);
    }

    private String run(int code, String... words) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(words)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(code);
        return output;
    }
}
