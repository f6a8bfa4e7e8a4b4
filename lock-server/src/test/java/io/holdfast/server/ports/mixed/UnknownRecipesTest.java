package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.LockName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An unknown recipe is reported only while another protocol uses its name. */
class UnknownRecipesTest {
    private static final LockName JOB = new LockName("job");

    private final SharedTable table = new SharedTable();

    @ParameterizedTest
    @CsvSource({
        "job, 0, has no lease",
        "job/6f9619ff, 1, does not end with its lease",
        "job, 1,",
        "job/1, 1,",
        "job/state, 0,",
        "job/part/1, 1,",
        "jobs, 1,"
    })
    void etcd(String key, long lease, @Nullable String problem) {
        new EtcdClients(table).put(key, lease);

        assertReportedBesideAnotherProtocol(problem);
    }

    @ParameterizedTest
    @CsvSource({
        "/job/host.4711-lock-, has an unknown name",
        "/job/6f9619ff, is not sequential",
        "/job-, is beside the path of the lock instead of below it",
        "/job/lock-,",
        "/job,",
        "/jobs-,"
    })
    void zookeeper(String path, @Nullable String problem) {
        new ZooKeeperClients(table).create(path);

        assertReportedBesideAnotherProtocol(problem);
    }

    private void assertReportedBesideAnotherProtocol(@Nullable String problem) {
        assertThat(table.table.unknownRecipe(JOB)).isEmpty();
        table.run(table.acquireCommand("job", "java"));
        if (problem == null) {
            assertThat(table.table.unknownRecipe(JOB)).isEmpty();
        } else {
            assertThat(table.table.unknownRecipe(JOB).orElse("")).contains(problem);
        }
    }
}
