package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.wire.HttpClientConnection;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Asks a node for {@code /readyz} while one of its holders has been waiting for a long time. */
final class ReadinessWatch {
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final NodeProcess node;
    private final WireCredentials credentials;
    private final RepeatedAction polling;
    private volatile Optional<String> violation = Optional.empty();

    /**
     * Starts to watch.
     *
     * @param holders the quiet clients of the node that only renew, which a node that is ready has no reason to refuse
     * @param grace how long a node may take to notice that a port does not serve
     */
    ReadinessWatch(NodeProcess node, WireCredentials credentials, List<QuietClient> holders, Duration grace) {
        this.node = node;
        this.credentials = credentials;
        polling = new RepeatedAction(() -> {
            for (QuietClient holder : holders) {
                Duration pause = holder.presentPause();
                if (pause.compareTo(grace) > 0
                        && violation.isEmpty()
                        && isReady()
                        && holder.presentPause().compareTo(pause) > 0) {
                    violation = Optional.of(
                            node.id() + " was ready although " + holder + " had waited " + pause.toSeconds() + " s");
                }
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        });
    }

    private boolean isReady() {
        try (HttpClientConnection connection = new HttpClientConnection(new PipelinedConnection.Traffic())) {
            connection.connect(node.httpAddress(), credentials, TIMEOUT);
            var unused = connection.call(HttpClientConnection.get("/readyz", credentials), TIMEOUT);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** {@return the first time that the node was wrong} */
    Optional<String> stop() {
        polling.stop();
        return violation;
    }
}
