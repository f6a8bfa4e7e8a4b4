package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends damaged requests in random pieces. The server must answer or report a protocol error, and never keep more than
 * its limit. The system property {@code holdfast.fuzz} chooses the number of inputs.
 */
@Tag("slow")
class RequestFuzzTest {
    private static final int MAX_REQUEST = 10_000;

    private static final List<String> REQUESTS = List.of(
            "*1\r\n$4\r\nPING\r\n",
            "*6\r\n$3\r\nSET\r\n$4\r\nlock\r\n$1\r\na\r\n$2\r\nNX\r\n$2\r\nPX\r\n$5\r\n10000\r\n",
            "*4\r\n$4\r\nEVAL\r\n$31\r\nreturn {KEYS, 1, {2}, 'x' .. 1}\r\n$1\r\n1\r\n$4\r\nlock\r\n",
            "*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\nc\r\n",
            "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1\r\nx\r\n",
            "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n",
            "*1\r\n$5\r\nMULTI\r\n",
            "*1\r\n$4\r\nEXEC\r\n",
            "GET lock\r\n",
            "SET lock \"a \\x00\" PX 100\r\n",
            "*0\r\n",
            "*-1\r\n",
            "\r\n");

    private static final List<String> PIECES = List.of(
            "*",
            "$",
            "\r\n",
            "-1",
            "0",
            "2147483647",
            "9223372036854775807",
            "99999999999999999999",
            "*1\r\n*1\r\n*1\r\n",
            "$2000000000\r\n",
            "+OK\r\n",
            ":1\r\n",
            "-ERR\r\n",
            "\"",
            "'",
            "\0",
            "\u00ff",
            "$0\r\n\r\n",
            "$-1\r\n",
            "_\r\n");

    @Test
    void damaged_requests_get_replies_or_protocol_errors() {
        int inputs = Integer.getInteger("holdfast.fuzz", Boolean.getBoolean("holdfast.nightly") ? 200_000 : 20_000);
        Subscriptions subscriptions = new Subscriptions();
        InMemoryCommands keyspace = new InMemoryCommands(subscriptions);
        CommandSubmitter commands = command -> {
            assertThat(command.stream().mapToInt(String::length).sum()).isLessThanOrEqualTo(InputGuard.MAX_LINE);
            return keyspace.submit(command);
        };
        for (int seed = 0; seed < inputs; seed++) {
            Random random = new Random(seed);
            String input = input(random);
            EmbeddedChannel channel = new EmbeddedChannel();
            RedisConnections.addHandlers(channel, MAX_REQUEST, TestServer.unlimited(), commands, subscriptions);
            for (int at = 0; at < input.length() && channel.isOpen(); ) {
                int end = Math.min(input.length(), at + 1 + random.nextInt(random.nextBoolean() ? 5 : 500));
                channel.writeInbound(Unpooled.copiedBuffer(input.substring(at, end), StandardCharsets.ISO_8859_1));
                at = end;
            }
            StringBuilder output = new StringBuilder();
            for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
                output.append(part.toString(StandardCharsets.ISO_8859_1));
                part.release();
            }
            if (!channel.isOpen()) {
                assertThat(output.toString())
                        .as("seed %d, input %s", seed, input)
                        .containsPattern("-ERR Protocol error: [^\r\n]+\r\n$");
            }
            channel.finishAndReleaseAll();
        }
    }

    @Test
    void a_line_without_end_is_not_kept_in_memory() {
        Subscriptions subscriptions = new Subscriptions();
        for (String start : List.of("$", "*", "GET ", "*1\r\n$")) {
            EmbeddedChannel channel = new EmbeddedChannel();
            RedisConnections.addHandlers(
                    channel, MAX_REQUEST, TestServer.unlimited(), new InMemoryCommands(subscriptions), subscriptions);
            channel.writeInbound(Unpooled.copiedBuffer(start, StandardCharsets.ISO_8859_1));
            int sent = 0;
            while (channel.isOpen() && sent < 10 * InputGuard.MAX_LINE) {
                channel.writeInbound(Unpooled.copiedBuffer("1".repeat(1_000), StandardCharsets.ISO_8859_1));
                sent += 1_000;
            }
            ByteBuf output = channel.readOutbound();
            assertThat(output.toString(StandardCharsets.ISO_8859_1)).startsWith("-ERR Protocol error: ");
            output.release();
            assertThat(sent).as(start).isLessThanOrEqualTo(InputGuard.MAX_LINE + 1_000);
            channel.finishAndReleaseAll();
        }
    }

    private static String input(Random random) {
        StringBuilder input = new StringBuilder();
        for (int i = random.nextInt(5); i >= 0; i--) {
            input.append(REQUESTS.get(random.nextInt(REQUESTS.size())));
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            int at = random.nextInt(input.length());
            switch (random.nextInt(4)) {
                case 0 -> input.setCharAt(at, (char) random.nextInt(256));
                case 1 -> input.insert(at, PIECES.get(random.nextInt(PIECES.size())));
                case 2 -> input.delete(at, Math.min(input.length() - 1, at + random.nextInt(10)));
                default -> input.insert(at, "x".repeat(random.nextInt(100)));
            }
        }
        return input.toString();
    }
}
