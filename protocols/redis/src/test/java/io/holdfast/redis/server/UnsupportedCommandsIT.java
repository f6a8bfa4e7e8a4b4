package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.redis.ComparedServer;
import io.holdfast.redis.RespConnection;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.support.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the names that {@code doctor} knows against the lists of real servers. */
class UnsupportedCommandsIT {
    @ParameterizedTest
    @EnumSource
    void each_command_of_a_server_is_supported_or_named(ComparedServer server, @TempDir Path folder)
            throws IOException {
        Subscriptions subscriptions = new Subscriptions();
        List<String> unnamed = new ArrayList<>();
        try (RedisServer redis = server.start(folder);
                RespConnection real = new RespConnection(redis.port());
                TestServer port = new TestServer(1 << 20, new InMemoryCommands(subscriptions), subscriptions)) {
            List<? extends RedisReply> names = ((RedisReply.Array) real.call("COMMAND", "LIST")).items();
            assertThat(names).hasSizeGreaterThan(200);
            for (RedisReply listed : names) {
                String name = ((RedisReply.Bulk) listed).value().split("\\|", -1)[0];
                try (RespConnection client = new RespConnection(port.port())) {
                    if (client.call(name) instanceof RedisReply.ErrorReply error
                            && UnsupportedCommands.kindOf(error).equals(Optional.of("an unknown command"))) {
                        unnamed.add(name);
                    }
                }
            }
        }
        assertThat(unnamed).isEmpty();
    }
}
