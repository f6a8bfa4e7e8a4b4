package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a launcher builds. The checkout has the real scripts, and a Maven that only joins the sources into a "jar". */
class LauncherBuildIT {
    private static final String MAVEN = """
            cd "$(dirname "$0")"
            echo >>builds
            start=$(date -u +%Y-%m-%dT%H:%M:%S.%NZ)
            mkdir -p app/target
            cat app/src/main/* >"app/target/app-$(cat pom.xml).jar"
            ! grep -q error app/src/main/* || { echo '[ERROR] cannot compile'; exit 1; }
            [ ! -f edit-during-build ] || { sleep 0.1; mv edit-during-build app/src/main/a; touch app/src/main/a; }
            build-tools/launcher-jars "$PWD/app/target/launcher" "$start" "$PWD/app/target/app-$(cat pom.xml).jar" ''
            echo '[INFO] BUILD SUCCESS'
            """;
    private static final String LAUNCHER = """
            self=$0 root=${0%/*}
            . "$root/build-tools/launcher-build"
            build_if_needed "$root/app/target/launcher" app "$1"
            cat "$root"/app/target/launcher/lib/*.jar
            """;

    @TempDir
    Path folder;

    private Path checkout = Path.of("");

    @BeforeEach
    void createCheckout() throws IOException {
        checkout = folder.resolve("my checkout");
        Files.createDirectories(checkout.resolve("build-tools"));
        for (String name : List.of("launcher-build", "launcher-jars", "show-modules")) {
            Files.copy(Path.of("../build-tools", name), checkout.resolve("build-tools/" + name), COPY_ATTRIBUTES);
        }
        assertThat(write("mvnw", "#!/bin/sh\nset -eu\n" + MAVEN).toFile().setExecutable(true))
                .isTrue();
        write("launcher", "set -eu\n" + LAUNCHER);
        write("builds", "");
        write("pom.xml", "1");
        write("protocols/pom.xml", "");
        write("docs/openapi.json", "");
        write("config/systemd/holdfast.service", "");
        write("app/pom.xml", "");
        write("app/src/main/a", "a");
        write("app/src/main/b", "b");
    }

    @Test
    void it_builds_again_after_a_source_was_changed_added_or_deleted() throws Exception {
        assertThat(launch()).isEqualTo("ab");
        assertThat(launch()).isEqualTo("ab");
        assertThat(builds()).isEqualTo(1);

        write("app/src/main/a", "A");
        assertThat(launch()).isEqualTo("Ab");
        write("app/src/main/c", "c");
        assertThat(launch()).isEqualTo("Abc");
        Files.delete(checkout.resolve("app/src/main/b"));
        assertThat(launch()).isEqualTo("Ac");
    }

    @Test
    void a_new_version_replaces_the_jar_of_the_old_one() throws Exception {
        launch();
        write("pom.xml", "2");

        assertThat(launch()).isEqualTo("ab");
        assertThat(checkout.resolve("app/target/launcher/lib").toFile().list()).containsExactly("app-2.jar");
    }

    @Test
    void a_build_by_maven_counts_and_other_changes_start_none() throws Exception {
        Files.setLastModifiedTime(
                checkout.resolve("app/src/main/b"), FileTime.from(Instant.now().plus(Duration.ofDays(1))));
        outputOf(new ProcessBuilder(checkout.resolve("mvnw").toString()).start(), 0);
        write("app/src/main/a", "a");
        write("app/src/main/.a.swp", "an editor's file");
        write("app/src/test/t", "a test");

        assertThat(launch()).isEqualTo("ab");
        assertThat(builds()).isEqualTo(1);
    }

    @Test
    void a_change_during_the_build_is_in_the_next_one() throws Exception {
        write("edit-during-build", "A");

        assertThat(launch()).isEqualTo("ab");
        assertThat(launch()).isEqualTo("Ab");
    }

    @Test
    void launchers_that_start_together_build_once() throws Exception {
        List<Process> launchers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            launchers.add(launcher().start());
        }
        for (Process launcher : launchers) {
            assertThat(outputOf(launcher, 0)).isEqualTo("ab");
        }
        assertThat(builds()).isEqualTo(1);
    }

    @Test
    void the_lock_of_a_killed_launcher_is_taken_over() throws Exception {
        Process ended = new ProcessBuilder("true").start();
        ended.waitFor();
        Files.createDirectories(checkout.resolve("target"));
        Files.createSymbolicLink(checkout.resolve("target/launcher-build.lock"), Path.of(Long.toString(ended.pid())));

        assertThat(launch()).isEqualTo("ab");
    }

    @Test
    void a_running_process_keeps_its_old_jar() throws Exception {
        launch();
        try (InputStream open = Files.newInputStream(checkout.resolve("app/target/launcher/lib/app-1.jar"))) {
            write("app/src/main/a", "A");
            assertThat(launch()).isEqualTo("Ab");

            assertThat(open).hasContent("ab");
        }
    }

    @Test
    void after_a_failed_build_the_old_jars_run_only_on_request() throws Exception {
        launch();
        write("app/src/main/a", "error");

        assertThat(outputOf(launcher().redirectErrorStream(true).start(), 2))
                .contains("[ERROR] cannot compile", "the build failed", "HOLDFAST_BUILD=never");
        ProcessBuilder withoutBuild = launcher();
        withoutBuild.environment().put("HOLDFAST_BUILD", "never");
        assertThat(outputOf(withoutBuild.start(), 0)).isEqualTo("ab");
    }

    private String launch() throws IOException, InterruptedException {
        String output = outputOf(launcher().start(), 0);
        // The clock of a file system is coarse. A change after this call must get a later time than the build.
        FileTime end = Files.getLastModifiedTime(write("clock", "x"));
        while (Files.getLastModifiedTime(write("clock", "x")).equals(end)) {
            Thread.onSpinWait();
        }
        return output;
    }

    private ProcessBuilder launcher() {
        ProcessBuilder builder =
                new ProcessBuilder("sh", checkout.resolve("launcher").toString(), System.getProperty("java.home"));
        builder.environment().remove("HOLDFAST_BUILD");
        return builder;
    }

    private static String outputOf(Process process, int exitCode) throws IOException, InterruptedException {
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        String errors = new String(process.getErrorStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output + errors).isEqualTo(exitCode);
        return output;
    }

    private int builds() throws IOException {
        return Files.readAllLines(checkout.resolve("builds")).size();
    }

    private Path write(String name, String text) throws IOException {
        Path file = checkout.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }
}
