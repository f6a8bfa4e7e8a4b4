package io.holdfast.jepsen.cluster;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.CrowdRun;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many watchers, a few of which read nothing. */
@Tag("faults")
@Tag("nightly") // WatchEndpointTest has slow watchers in each run
class WatchCrowdIT {
    private static final String SMALL_BUFFER = "watch:\n  buffer-events: 1500\n";

    @TempDir
    Path folder;

    @Test
    void each_watcher_receives_each_event_once_in_order_and_slow_watchers_are_disconnected() throws Exception {
        try (RealCluster cluster = RealCluster.start(folder, 3, ClassArchive.quickJava(), SMALL_BUFFER)) {
            var run = new CrowdRun(300, 20, 100, 200, Duration.ofSeconds(15));
            run.on(cluster).forEach(System.out::println);
        }
    }
}
