package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a node gets the AOT cache. The package has the real launcher, and a Java that prints its arguments. */
class LauncherCacheIT {
    private static final String JAVA = """
            #!/bin/sh
            case $1 in -XX:AOTMode=record) [ -z "$FAILS" ] || exit 1 ;; esac
            case $1 in -XX:AOTMode=create) echo "$@ $JAVA_TOOL_OPTIONS $NOTIFY_SOCKET" >"${2#*=}" ;; esac
            echo "$@ arenas=$MALLOC_ARENA_MAX notifies=$NOTIFY_SOCKET"
            """;
    private static final String USES_CACHE = "-XX:AOTCache=";

    @TempDir
    Path folder;

    @BeforeEach
    void createPackageWithCache() throws Exception {
        write("lib/client-jars", "app.jar\n");
        write("lib/app.jar", "");
        write("lib/node.options", Files.readString(Path.of("src/main/resources/io/holdfast/cli/node.options")));
        write("runtime/release", "JAVA_VERSION=\"25.0.3\"\n");
        assertThat(write("runtime/bin/java", JAVA).toFile().setExecutable(true)).isTrue();
        // The limits of the machine that runs the test must not matter.
        String launcher = Files.readString(Path.of("../holdfast"))
                .replace("/sys/fs/cgroup", folder + "/cgroup")
                .replace(
                        "/proc/self/cgroup",
                        write("own-cgroup", "0::/service\n").toString());
        assertThat(write("holdfast", launcher).toFile().setExecutable(true)).isTrue();
        run("holdfast", "up", Map.of("HOLDFAST_WAIT_FOR_ARCHIVES", "true"));
        assertThat(run("holdfast", "server", Map.of())).contains(USES_CACHE);
    }

    @Test
    void a_node_gets_two_arenas_of_malloc_unless_the_user_has_chosen_a_number() throws Exception {
        assertThat(run("holdfast", "server", Map.of())).contains("arenas=2");
        assertThat(run("holdfast", "up", Map.of("HOLDFAST_WAIT_FOR_ARCHIVES", "true")))
                .contains("arenas=2");
        assertThat(run("holdfast", "server", Map.of("MALLOC_ARENA_MAX", "8"))).contains("arenas=8");
    }

    @Test
    void only_another_collector_replaces_the_options_for_g1() throws Exception {
        for (String options : List.of("-XX:+UseContainerSupport -XX:MaxGCPauseMillis=50", "-XX:+UseG1GC")) {
            assertThat(run("holdfast", "server", Map.of("HOLDFAST_SERVER_OPTS", options)))
                    .contains("-XX:G1ReservePercent=25", "-XX:+ExplicitGCInvokesConcurrent", "-Xmx512m");
        }
        for (String variable : List.of("HOLDFAST_SERVER_OPTS", "JAVA_TOOL_OPTIONS")) {
            assertThat(run("holdfast", "server", Map.of(variable, "-Da=b -XX:+UseZGC")))
                    .doesNotContain("UseG1GC");
        }
        assertThat(run("holdfast", "server", Map.of("HOLDFAST_SERVER_OPTS", "-XX:MaxRAMPercentage=50")))
                .doesNotContain("-Xmx");
    }

    @Test
    void only_java_25_gets_a_fixed_address_for_its_cache_and_no_version_stores_machine_code() throws Exception {
        assertThat(run("holdfast", "server", Map.of())).contains("-XX:ArchiveRelocationMode=0");

        write("runtime/release", "JAVA_VERSION=\"26.0.1\"\n");
        run("holdfast", "up", Map.of("HOLDFAST_WAIT_FOR_ARCHIVES", "true"));

        assertThat(run("holdfast", "server", Map.of()))
                .contains(USES_CACHE, "-XX:-AOTAdapterCaching")
                .doesNotContain("ArchiveRelocationMode");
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

    @Test
    void another_heap_or_property_gets_the_same_cache() throws Exception {
        assertThat(run("holdfast", "server", Map.of("HOLDFAST_SERVER_OPTS", "-Xms2g -Xmx2g -Dsome=thing")))
                .contains(USES_CACHE, "-Xmx2g -Dsome=thing");
    }

    @Test
    void a_server_that_waits_starts_with_a_new_cache_whose_training_got_no_agent() throws Exception {
        Map<String, String> variables =
                waiting(Map.of("HOLDFAST_SERVER_OPTS", "-javaagent:a", "JAVA_TOOL_OPTIONS", "-javaagent:b"));

        assertThat(run("holdfast", "server", variables)).contains("creating the AOT cache", USES_CACHE + cache());
        assertThat(cachedFiles())
                .singleElement()
                .satisfies(it -> assertThat(it).content().doesNotContain("javaagent"));
        assertThat(run("holdfast", "server", variables)).contains(USES_CACHE).doesNotContain("creating");
    }

    @Test
    void only_the_real_node_can_tell_systemd_that_it_has_started() throws Exception {
        String socket = folder.resolve("of-systemd").toString();

        assertThat(run("holdfast", "server", waiting(Map.of("NOTIFY_SOCKET", socket))))
                .contains("notifies=" + socket);

        assertThat(cachedFiles())
                .singleElement()
                .satisfies(it -> assertThat(it).content().doesNotContain(socket));
    }

    @Test
    void a_server_starts_if_the_training_fails_or_was_killed() throws Exception {
        assertThat(run("holdfast", "server", waiting(Map.of("FAILS", "true"))))
                .contains("was not created", "Main server")
                .doesNotContain(USES_CACHE);

        write("cache/trying", "");
        assertThat(run("holdfast", "server", waiting(Map.of())))
                .contains("Main server")
                .doesNotContain("creating");

        // After the restart of a container, the number of the killed process belongs to another one.
        if (Files.exists(Path.of("/proc/self/cmdline"))) {
            write("cache/node-25.0.3.pid", Long.toString(ProcessHandle.current().pid()));
        }
        assertThat(run("holdfast", "server", waiting(Map.of()))).contains(USES_CACHE);
    }

    @Test
    void a_server_creates_the_cache_in_the_background_unless_its_memory_is_limited() throws Exception {
        Map<String, String> variables = Map.of("HOLDFAST_CACHE", cache().toString());
        write("cgroup/service/memory.max", "1073741824\n");
        assertThat(run("holdfast", "server", variables)).doesNotContain(USES_CACHE);
        await().during(Duration.ofMillis(500))
                .atMost(Duration.ofMinutes(1))
                .until(() -> cachedFiles().isEmpty());

        write("cgroup/service/memory.max", "max\n");
        assertThat(run("holdfast", "server", variables)).doesNotContain(USES_CACHE);

        await().atMost(Duration.ofMinutes(1))
                .until(() -> cachedFiles().size() == 1
                        && cachedFiles().stream().allMatch(it -> it.toString().endsWith(".aot")));
        assertThat(run("holdfast", "server", variables)).contains(USES_CACHE + cache());
    }

    private Path cache() {
        return folder.resolve("cache");
    }

    private List<Path> cachedFiles() throws IOException {
        try (Stream<Path> files = Files.list(cache())) {
            return files.toList();
        }
    }

    private Map<String, String> waiting(Map<String, String> more) {
        Map<String, String> variables = new HashMap<>(more);
        variables.putAll(Map.of("HOLDFAST_CACHE", cache().toString(), "HOLDFAST_WAIT_FOR_ARCHIVES", "true"));
        return variables;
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
