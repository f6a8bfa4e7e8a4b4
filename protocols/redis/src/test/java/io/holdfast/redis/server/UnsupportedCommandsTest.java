package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.redis.RespConnection;
import io.holdfast.redis.value.RedisReply;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code doctor} and the log say about a request that the server has refused. */
class UnsupportedCommandsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            xadd a * b c                    | XADD
            HEXPIRE a 1 FIELDS 1 b          | HEXPIRE
            msetex 1 a b NX                 | MSETEX
            JSON.SET a $ 1                  | JSON.*
            swordfish                       | an unknown command
            EVAL redis.call('swordfish') 0  | an unknown command in a script
            CLIENT KILL ID 1                | CLIENT KILL
            CLIENT MAINT_NOTIFICATIONS ON   |
            client capa redirect            |
            """)
    void commands_are_named_and_greetings_are_ignored(String request, String kind) throws IOException {
        Subscriptions subscriptions = new Subscriptions();
        try (TestServer port = new TestServer(1 << 20, new InMemoryCommands(subscriptions), subscriptions);
                RespConnection client = new RespConnection(port.port())) {
            RedisReply.ErrorReply error = (RedisReply.ErrorReply) client.call(request.split(" ", -1));

            assertThat(UnsupportedCommands.kindOf(error)).isEqualTo(Optional.ofNullable(kind));
        }
    }
}
