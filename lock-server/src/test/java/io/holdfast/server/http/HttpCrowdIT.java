package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // it counts the threads of the whole process
class HttpCrowdIT {
    @TempDir
    Path folder;

    @Test
    void many_waiting_clients_and_event_streams_need_no_threads_and_are_all_served() throws Exception {
        boolean isNightly = Boolean.getBoolean("holdfast.nightly");
        int waiters = isNightly ? 1_000 : 200;
        int streams = isNightly ? 200 : 80;
        int requests = isNightly ? 200 : 50;
        try (HttpNode node = new HttpNode(folder)) {
            HttpCrowd.Result result = new HttpCrowd(node.site(), waiters, streams, requests).run();
            System.out.println(result);

            assertThat(result.granted()).isEqualTo(waiters);
            // Each request of the other client is an event, and each waiter is queued, gets the lock and releases it.
            assertThat(result.events()).isGreaterThanOrEqualTo((long) streams * requests);
            long threads = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().startsWith("holdfast-"))
                    .count();
            assertThat(threads).isLessThan(60);
        }
    }
}
