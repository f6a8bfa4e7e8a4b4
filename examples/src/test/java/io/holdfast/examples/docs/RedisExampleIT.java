package io.holdfast.examples.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.RealCluster;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Java example of docs/developers/redis.md on a real node. */
class RedisExampleIT {
    @TempDir
    Path folder;

    @Test
    void a_redis_client_gets_a_fencing_token() {
        try (RealCluster cluster = RealCluster.start(folder.resolve("cluster"), 1, JavaCommand.likeThisJvm())) {
            RedisClient client = RedisClient.create(
                    "redis://" + cluster.portAddresses("redis").getFirst());
            RedisCommands<String, String> redis = client.connect().sync();
            assertThat(lock(redis, "worker-1")).isPositive();
            assertThat(lock(redis, "worker-2")).isNull();
            client.shutdown();
        }
    }

    private static Long lock(RedisCommands<String, String> redis, String owner) {
        // docs:begin lock
        String lock = "return redis.call('HOLDFAST.LOCK', KEYS[1], ARGV[1], 'PX', 10000)";
        Long token = redis.eval(lock, ScriptOutputType.INTEGER, new String[] {"orders/42"}, owner);
        // docs:end
        return token;
    }
}
