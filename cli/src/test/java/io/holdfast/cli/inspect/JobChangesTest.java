package io.holdfast.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.JobResult;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.testing.InMemoryHoldfast;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What {@code jobs --follow} prints. */
final class JobChangesTest {
    @Test
    void each_change_gives_one_line_with_the_name_of_the_job() throws InterruptedException {
        try (InMemoryHoldfast holdfast = InMemoryHoldfast.start()) {
            HoldfastClient client = holdfast.client();
            JobChanges changes = new JobChanges(client.jobs(), "", Optional.empty());
            run(client, "monthly", 9);
            assertThat(lines(changes))
                    .singleElement()
                    .asString()
                    .startsWith("monthly has failed on web")
                    .contains("exit code 9");

            run(client, "monthly", 9);
            run(client, "backup", 1);
            assertThat(lines(changes)).singleElement().asString().startsWith("backup has failed");
            assertThat(lines(changes)).isEmpty();

            run(client, "backup", 0);
            client.jobs().acknowledge("monthly", Optional.empty());
            assertThat(lines(changes))
                    .containsExactly("backup has recovered: its state is ok", "monthly is acknowledged");

            client.jobs().expect("never", Duration.ofSeconds(1));
            assertThat(await().atMost(Duration.ofMinutes(1)).until(() -> lines(changes), it -> !it.isEmpty()))
                    .containsExactly("never is overdue: it must succeed every 1.0s, and it has never succeeded");
            client.jobs().forget("never");
            assertThat(lines(changes)).containsExactly("never was forgotten");
        }
    }

    private static List<String> lines(JobChanges changes) throws InterruptedException {
        return changes.next().stream().map(JobChanges.Line::text).toList();
    }

    private static void run(HoldfastClient client, String name, int code) throws InterruptedException {
        JobStart start = client.jobs().start(name, "web", Duration.ZERO);
        Grant grant = ((Acquisition.Granted) start.acquire(LockRequest.of(name), _ -> {})).grant();
        start.ended(grant, code == 0 ? JobResult.SUCCESS : JobResult.EXIT_CODE, code);
        var unused = client.release(grant);
    }
}
