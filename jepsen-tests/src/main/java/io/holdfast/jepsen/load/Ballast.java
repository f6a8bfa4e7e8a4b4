package io.holdfast.jepsen.load;

import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.support.client.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.awaitility.Awaitility;

/**
 * Random Redis values that make the log and the snapshots large. Each command is repeated, because faults can be
 * present.
 */
public final class Ballast {
    private static final int VALUE_BYTES = 16 << 10;
    private static final int SCRIPTS_AT_ONCE = 200;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final RealCluster cluster;
    private final int values;

    private Ballast(RealCluster cluster, int values) {
        this.cluster = cluster;
        this.values = values;
    }

    /** {@return the values, after the leader has stored about this many bytes} */
    public static Ballast write(RealCluster cluster, int bytes) {
        Ballast ballast = new Ballast(cluster, bytes / VALUE_BYTES);
        ballast.send(number -> {
            byte[] value = new byte[VALUE_BYTES];
            new Random(number).nextBytes(value);
            return List.of("SET", key(number), new String(value, StandardCharsets.ISO_8859_1));
        });
        return ballast;
    }

    /** Runs scripts at the leader for some time. They make a short log as slow to apply as a long one. */
    public static void compute(RealCluster cluster, Duration time) {
        long deadline = System.nanoTime() + time.toNanos();
        List<String> script = List.of("EVAL", "local x = 0 for i = 1, 8000 do x = x + i end return x", "0");
        Awaitility.await("the scripts")
                .pollDelay(Duration.ZERO)
                .atMost(time.plus(TIMEOUT))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    try (RespClient redis =
                            new RespClient(cluster.leader().listens().portAddress("redis"))) {
                        var unused = redis.call(List.of("AUTH", HarnessToken.VALUE));
                        while (System.nanoTime() - deadline < 0) {
                            redis.write(RespClient.encode(script).repeat(SCRIPTS_AT_ONCE));
                            for (int i = 0; i < SCRIPTS_AT_ONCE; i++) {
                                var unusedReply = redis.read();
                            }
                        }
                    }
                    return true;
                });
    }

    public void delete() {
        send(number -> List.of("DEL", key(number)));
    }

    private static String key(int number) {
        return "ballast/" + number;
    }

    private void send(IntFunction<List<String>> commands) {
        int[] done = {0};
        Awaitility.await("the ballast")
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    try (RespClient redis =
                            new RespClient(cluster.leader().listens().portAddress("redis"))) {
                        var unused = redis.call(List.of("AUTH", HarnessToken.VALUE)); // an open cluster refuses it
                        while (done[0] < values
                                && !redis.call(commands.apply(done[0])).line().startsWith("-")) {
                            done[0]++;
                        }
                    }
                    return done[0] == values;
                });
    }
}
