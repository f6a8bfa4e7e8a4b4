package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a node gets the AOT cache. The package has the real launcher, and a Java that prints its arguments. */
class LauncherCacheIT {
    private static final String JAVA = """
            #!/bin/sh
            case $1 in -XX:AOTCacheOutput=*) echo >"${1#*=}" ;; esac
            echo "$@"
            """;
    private static final String USES_CACHE = "-XX:AOTCache=";

    @TempDir
    Path folder;

    @BeforeEach
    void createPackageWithCache() throws Exception {
        write("lib/client-jars", "app.jar\n");
        write("lib/app.jar", "");
        write("runtime/release", "JAVA_VERSION=\"25.0.3\"\n");
        assertThat(write("runtime/bin/java", JAVA).toFile().setExecutable(true)).isTrue();
        Files.copy(Path.of("../holdfast"), folder.resolve("holdfast"), COPY_ATTRIBUTES);
        run("holdfast", "up", Map.of("HOLDFAST_WAIT_FOR_ARCHIVES", "true"));
        assertThat(run("holdfast", "server", Map.of())).contains(USES_CACHE);
    }

    @Test
    void each_path_to_the_launcher_finds_the_same_cache() throws Exception {
        assertThat(run("lib/../holdfast", "server", Map.of())).contains(USES_CACHE);
    }

    @Test
    void the_cache_is_left_out_if_the_jvm_could_refuse_it_beside_an_option() throws Exception {
        for (String option : List.of("-Xshare:off", "-XX:DumpLoadedClassList=classes", "-Xmx1g @options")) {
            assertThat(run("holdfast", "server", Map.of("HOLDFAST_SERVER_OPTS", option)))
                    .doesNotContain(USES_CACHE);
        }
        assertThat(run("holdfast", "server", Map.of("_JAVA_OPTIONS", "-Xshare:off")))
                .doesNotContain(USES_CACHE);
    }

    @Test
    void a_changed_jar_or_other_options_do_not_get_the_cache() throws Exception {
        assertThat(run("holdfast", "server", Map.of("HOLDFAST_SERVER_OPTS", "-XX:+UseZGC")))
                .doesNotContain(USES_CACHE);

        Path jar = folder.resolve("lib/app.jar");
        FileTime time = Files.getLastModifiedTime(jar);
        Files.setLastModifiedTime(write("lib/app.jar", "other classes"), time);

        assertThat(run("holdfast", "server", Map.of())).doesNotContain(USES_CACHE);
    }

    private Path write(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }

    private String run(String launcher, String command, Map<String, String> variables) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(folder + "/" + launcher, command).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().putAll(variables);
        Process process = builder.start();
        try (InputStream output = process.getInputStream()) {
            String text = new String(output.readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(text).isZero();
            return text;
        }
    }
}
