package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which cache and options the launcher chooses. The package has a Java that prints its arguments. */
class LauncherIT {
    private static final String PACKAGE = """
            mkdir -p lib runtime/bin caches-25.0.3-1 && cp "$CHECKOUT/holdfast" .
            cp "$CHECKOUT"/cli/src/main/resources/io/holdfast/cli/node.options lib
            for list in client node tool certificate; do echo $list.jar >lib/$list-jars && : >lib/$list.jar; done
            echo 1 2 >lib/build-id && printf 'IMPLEMENTOR="a"\\nJAVA_VERSION="25.0.3"\\n' >runtime/release
            printf '#!/bin/sh\\necho "$@ arenas=$MALLOC_ARENA_MAX jars=$CLASSPATH"\\n' >runtime/bin/java
            chmod +x holdfast runtime/bin/java
            for size in small plain full node; do : >caches-25.0.3-1/$size.aot; done
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void createPackage() throws Exception {
        run(PACKAGE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ./holdfast --help                                          | small | client
            ./holdfast list                                            | plain | client
            ./holdfast --timeout server list                           | plain | client
            ./holdfast --tls-ca up list                                | full  | client
            HOLDFAST_TLS_CA=ca ./holdfast list                         | full  | client
            rm caches-*/plain.aot && ./holdfast list                   | full  | client
            ./holdfast doctor --config a                               | plain | tool
            lib/../holdfast up                                         | plain | certificate
            ./holdfast server                                          | node  | node
            HOLDFAST_SERVER_OPTS='-Xmx2g -Da=b' ./holdfast server      | node  | node
            JAVA_TOOL_OPTIONS=-Xshare:off ./holdfast list              | plain | client
            """)
    void each_command_gets_its_cache_and_its_jars(String call, String cache, String jars) throws Exception {
        assertThat(run(call)).contains("/caches-25.0.3-1/" + cache + ".aot", "/lib/" + jars + ".jar");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo 2 >lib/build-id",
                "echo 'JAVA_VERSION=\"26\"' >runtime/release",
                "touch -t 209901010000 lib/*.jar",
                "rm caches-*/*",
                "export HOLDFAST_COMMAND_OPTS=-Xshare:off HOLDFAST_SERVER_OPTS=-XX:DumpLoadedClassList=a",
                "export HOLDFAST_COMMAND_OPTS='-Xmx1g @options' _JAVA_OPTIONS=-Xshare:off"
            })
    void a_cache_that_may_not_fit_is_left_out(String change) throws Exception {
        assertThat(run(change + "; ./holdfast list; ./holdfast server"))
                .contains("Main list", "Main server")
                .doesNotContain("caches");
    }

    @Test
    void a_node_gets_two_arenas_of_malloc_unless_the_user_has_chosen_a_number() throws Exception {
        assertThat(run("./holdfast server")).contains("arenas=2");
        assertThat(run("MALLOC_ARENA_MAX=8 ./holdfast server")).contains("arenas=8");
    }

    @Test
    void only_another_collector_replaces_the_options_for_g1() throws Exception {
        for (String options : List.of("-XX:+UseContainerSupport -XX:MaxGCPauseMillis=50", "-XX:+UseG1GC")) {
            assertThat(run("HOLDFAST_SERVER_OPTS='" + options + "' ./holdfast server"))
                    .contains("-XX:G1ReservePercent=25", "-XX:+ExplicitGCInvokesConcurrent", "-Xmx512m");
        }
        for (String variable : List.of("HOLDFAST_SERVER_OPTS", "JAVA_TOOL_OPTIONS")) {
            assertThat(run(variable + "='-Da=b -XX:+UseZGC' ./holdfast server")).doesNotContain("UseG1GC", "-Xmn");
        }
        assertThat(run("HOLDFAST_SERVER_OPTS=-XX:MaxRAMPercentage=50 ./holdfast server"))
                .doesNotContain("-Xmx");
    }

    @Test
    void the_cache_of_a_node_contains_no_machine_code() throws Exception {
        assertThat(run("./holdfast server")).contains("-XX:-AOTAdapterCaching");
    }

    @Test
    void a_java_that_is_too_old_is_skipped() throws Exception {
        run("cp -R runtime old && echo 'JAVA_VERSION=\"17.0.2\"' >old/release && echo exit 9 >>old/bin/java");

        assertThat(run("HOLDFAST_JAVA_HOME=$PWD/old ./holdfast list")).contains("Main list");
    }

    private String run(String script) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("CHECKOUT", Path.of("..").toAbsolutePath().toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
