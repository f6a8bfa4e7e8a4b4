package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests in Python, Node.js and Go that start their own node. The first two also check traces and metrics. */
class ClientToolsIT {
    @BeforeAll
    static void build() throws Exception {
        Driver.build();
    }

    /** Runs a script that finds the program {@code holdfast}, and has the settings of another cluster. */
    static String withProgram(Path folder, String script) throws IOException, InterruptedException {
        return Driver.shell(
                folder,
                "export PATH='" + Checkout.ROOT
                        + "':$PATH TMPDIR=$PWD HOLDFAST_BUILD=never HOLDFAST_TLS_CA=/of/production.pem"
                        + " HOLDFAST_SERVER_OPTS=-XX:TieredStopAtLevel=1; " + script);
    }

    @Test
    void pytest_has_a_fixture(@TempDir Path folder) throws Exception {
        String script = "$from/../target/python-libraries/bin/python -m pytest -q -p no:cacheprovider"
                + " -p holdfast.pytest_plugin $from/python/tests/with_node.py";

        assertThat(withProgram(folder, script)).contains("4 passed");
        assertThat(folder).isDirectoryNotContaining("glob:**/holdfast-test-*");
    }

    @Test
    void node_js_has_a_function(@TempDir Path folder) throws Exception {
        assertThat(withProgram(folder, "node --test $from/node/target/tests/test/with-node.js"))
                .contains("pass 4");
        assertThat(folder).isDirectoryNotContaining("glob:**/holdfast-test-*");
    }

    @Test
    void go_has_a_function(@TempDir Path folder) throws Exception {
        assertThat(withProgram(folder, Driver.GO_PROGRAMS + "/tests.test -test.v -test.run=^TestNode"))
                .contains("--- PASS: TestNode");
    }
}
