package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients for Python and Node.js work in real servers and tools, which {@code .ci/nightly} installs. */
@Tag("nightly")
class ClientRuntimesIT {
    private static RealCluster cluster;

    @TempDir
    Path folder;

    @BeforeAll
    static void start() {
        Path nodes = Path.of("target", "clusters", "runtimes-" + System.currentTimeMillis());
        cluster = RealCluster.start(nodes.toAbsolutePath(), 1, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private String run(String script) throws Exception {
        return Driver.shell(
                folder, "export HOLDFAST_HTTP_ENDPOINTS=" + cluster.leader().httpAddress() + "\n" + script);
    }

    @Test
    void locks_work_in_gunicorn_uwsgi_and_celery() throws Exception {
        assertThat(run("FOLDER=$PWD $python $from/python/tests/servers.py")).contains("Ran 4 tests");
    }

    @ParameterizedTest
    @ValueSource(strings = {"oldest", "newest"})
    void locks_work_with_the_oldest_and_the_newest_python(String version) throws Exception {
        System.out.println(run("python=$from/../target/python-" + version + "/bin/python\n" + """
                $python --version
                $python $from/python/tests/faults.py
                $python $from/python/tests/crowds.py
                $python $from/python/tests/forms.py
                """));
    }

    @Test
    void a_folder_without_a_build_installs_and_works_with_jest_and_commonjs_types() throws Exception {
        assertThat(run("""
                mkdir source app
                tar -C $from/node -c --exclude=./target --exclude=./node_modules . | tar -x -C source
                cd app
                echo {} >package.json
                npm install --silent --no-audit --no-fund ../source jest@30.5.2
                cp $from/node/test/jest/* .
                npx --no-install jest
                echo 'import { connect } from "holdfast"; connect().lock("a").then((it) => it.token + it.token)' >a.ts
                for module in commonjs node16; do
                  ../source/node_modules/.bin/tsc --noEmit --strict --target es2022 --module $module \\
                    --typeRoots ../source/node_modules/@types --types node a.ts
                done
                """)).contains("1 passed");
    }
}
