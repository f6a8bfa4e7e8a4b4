package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ordinary jobs have the same output, files and exit code under {@code holdfast run} as under {@code flock}. */
@Tag("slow")
@Timeout(600)
final class SameAsFlockIT {
    private static final int ROUNDS = Boolean.getBoolean("holdfast.nightly") ? 20 : 1;

    /** The runs load the machine for each other. */
    private static final int AT_ONCE = 4;

    private static final ExecutorService THREADS = Executors.newFixedThreadPool(AT_ONCE);

    /** Prints the exit code and all files, as they are when the lock is free. */
    private static final String RESULT = """
            echo "exit code $?" >code
            flock ../$0.lock true
            find . -type f | sort | xargs cksum
            cat code err
            """;

    @TempDir
    private static Path folder;

    private static TestNodes node;
    private static Path launcher;

    @BeforeAll
    static void startNode() throws Exception {
        node = new TestNodes(folder.resolve("node"), 1);
        launcher = InstalledCommand.in(folder);
    }

    @AfterAll
    static void stopNode() {
        THREADS.shutdownNow();
        node.close();
    }

    private static Stream<String> jobs() {
        return Stream.of(
                "echo out; echo err >&2; exit 3",
                "exec > >(while read -r line; do sleep 0.01; echo \"> $line\"; done >log) 2>&1; seq 100",
                "exec > >(tee log); seq 5000",
                "seq 200000 > >(xz >numbers.xz)",
                "seq 50000 | tee >(gzip -n >a.gz) >(sort -r >sorted) >(sha256sum >sum) >/dev/null",
                "(sleep 1; echo late >late) & echo early",
                "nohup sh -c 'sleep 0.5; echo done >done' >/dev/null 2>&1 &",
                "for i in 1 2 3 4; do (sleep 0.$i; echo $i >part$i) & done; wait; cat part*",
                "seq 20 | xargs -P 4 -I N sh -c 'echo N >N.txt'",
                "mkdir d; seq 1000 >d/f; tar -cf - d | tar -xf - --one-top-level=copy; diff -r d copy/d",
                "set -o pipefail; yes | head -n 3",
                "wc -c; cat <&7",
                "tr '\\0' '\\n' </proc/$$/environ | grep -vE '^(HOLDFAST_(NAME|TOKEN|OWNER)|_|PWD|OLDPWD)=' | sort",
                "timeout 0.2 sleep 10",
                "trap 'echo cleaned >trace' EXIT; set -e; false; echo not reached",
                "trap 'echo caught; exit 9' USR1; kill -USR1 $$; sleep 5",
                "coproc { sort; }; exec 5<&${COPROC[0]}; seq 9 -1 1 >&${COPROC[1]}; exec {COPROC[1]}>&-; cat <&5",
                "mkfifo pipe; gzip -n <pipe >dump.gz & seq 100000 >pipe",
                "perl -e 'fork and exit 5; sleep 1; open F, q(>child); print F q(ü)'",
                "python3 -c 'import multiprocessing as m; p = m.get_context(\"forkserver\").Pool(2);"
                        + " print(p.map(abs, [-1, -2])); p.close(); p.join()'");
    }

    @TestFactory
    Stream<DynamicTest> a_job_cannot_tell_run_from_flock() {
        List<DynamicTest> tests = new ArrayList<>();
        for (String job : jobs().toList()) {
            for (int round = 0; round < ROUNDS; round++) {
                Future<?> comparison =
                        THREADS.submit(() -> assertThat(result(launcher + " run --ttl 1m --timeout 1m $0", job))
                                .isEqualTo(result("flock ../$0.lock", job)));
                tests.add(DynamicTest.dynamicTest(job, () -> comparison.get(5, TimeUnit.MINUTES)));
            }
        }
        return tests.stream();
    }

    private static String result(String lock, String job) throws IOException, InterruptedException {
        Path files = Files.createTempDirectory(folder, "job");
        String script = "echo input | " + lock + " bash -c \"$1\" 2>err 7</etc/passwd\n" + RESULT;
        ProcessBuilder builder =
                new ProcessBuilder("bash", "-c", script, files.getFileName().toString(), job);
        builder.environment().put("HOLDFAST_ENDPOINTS", node.endpoints());
        builder.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
        Process process =
                builder.directory(files.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
