package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaDialect;
import io.holdfast.redis.script.LuaScript;
import io.holdfast.redis.script.ScriptRefusedException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.text.DurationText;
import io.holdfast.v1.AcquireRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages valid inputs of the parsers that this project has written. Each must accept the input, or throw the exception
 * that its documentation names. The system property {@code holdfast.fuzz} sets the number of inputs for each parser.
 */
@Tag("slow")
class ParserFuzzTest {
    private static final int INPUTS =
            Integer.getInteger("holdfast.fuzz", Boolean.getBoolean("holdfast.nightly") ? 50_000 : 2_000);
    private static final int MAX_STEPS = 1_000;

    /** Pieces with a meaning in at least one of the formats, separated by spaces. */
    private static final List<String> PIECES = List.of(
            ("\" ' { } [ ] ( ) [[ ]] -- - + .. . : , ; = & % %zz %00 / ~1 \\u0000 \\ud800 \\ \n \t # null nil true 1e999 -1"
                            + " 0x7fffffff 9223372036854775808 99999999999999999999 \0 \ufeff \u202e \ud83d\ude00 end local"
                            + " while(true)do */ &a *a !!java owner owner.id ms h P")
                    .split(" "));

    @FunctionalInterface
    private interface Parser {
        void parse(String input) throws Exception;
    }

    private static void fuzz(List<String> samples, Class<? extends Exception> refusal, Parser parser) {
        for (int seed = 0; seed < INPUTS; seed++) {
            String input = damaged(samples, new Random(seed));
            try {
                parser.parse(input);
            } catch (Exception e) {
                assertThat(e).as("seed %d, input %s", seed, input).isInstanceOf(refusal);
            }
        }
    }

    private static String damaged(List<String> samples, Random random) {
        StringBuilder input = new StringBuilder(samples.get(random.nextInt(samples.size())));
        for (int i = random.nextInt(6); i > 0 && !input.isEmpty(); i--) {
            int at = random.nextInt(input.length());
            int end = Math.min(input.length(), at + random.nextInt(20));
            switch (random.nextInt(5)) {
                case 0 ->
                    input.setCharAt(at, (char) (random.nextBoolean() ? ' ' + random.nextInt(95) : random.nextInt()));
                case 1 -> input.delete(at, end);
                case 2 -> input.insert(random.nextInt(input.length()), input.substring(at, end));
                case 3 ->
                    input.insert(at, PIECES.get(random.nextInt(PIECES.size())).repeat(random.nextInt(200)));
                default -> input.insert(at, PIECES.get(random.nextInt(PIECES.size())));
            }
        }
        return input.toString();
    }

    @Test
    void json_bodies() {
        fuzz(
                List.of(
                        "{\"name\": \"orders/42\", \"owner\": {\"id\": \"worker-7\"}, \"ttlMs\": \"30000\", \"waitMs\": -1}",
                        "{\"name\": \"a\", \"mode\": \"SHARED\", \"tag\": {\"id\": \"AAAAAAAAAAAAAAAAAAAAAA==\"}, \"value\": null}"),
                ApiException.class,
                input -> MessageJson.read(AcquireRequest.getDefaultInstance(), input.getBytes(UTF_8)));
    }

    @Test
    void query_parameters() {
        fuzz(
                List.of(
                        "/v1/lock/acquire?name=orders/42&owner.id=worker-7&ttlMs=30000",
                        "/v1/lock/acquire?owner.sessionId=AAAA&owner.id=a&waitMs=1&mode=SHARED&tag.id=AAAA"),
                ApiException.class,
                input -> {
                    QueryStringDecoder query;
                    try {
                        query = new QueryStringDecoder(input);
                        var unused = query.parameters();
                    } catch (IllegalArgumentException e) {
                        return; // HttpConnection refuses it
                    }
                    MessageJson.read(AcquireRequest.getDefaultInstance(), query.parameters());
                });
    }

    @Test
    void scripts() {
        fuzz(
                List.of(
                        "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end",
                        "local t = {a = 1, [2] = 'b'; 3} for i, v in ipairs(KEYS) do t[#t + 1] = v .. i end return t",
                        "local s = 0 for i = 1, 10, 2 do s = s + i % 3 ^ 2 end while s > 0 do s = s - 1 break end return s",
                        "return {tonumber('0x10'), string.sub(ARGV[1], 2, -1), math.floor(1.5), cjson, tostring(nil)}",
                        "local a, b = redis.pcall('x', unpack(KEYS)) repeat local x = not a until x == nil or b return {err = 'E'}"),
                CommandException.class,
                input -> {
                    LuaScript script = LuaScript.compile(input, LuaDialect.FULL);
                    try {
                        script.run(
                                LuaDialect.FULL,
                                List.of("key", "other"),
                                List.of("argument"),
                                command -> command.size() % 2 == 0
                                        ? new RedisReply.Bulk(command.getLast())
                                        : new RedisReply.ErrorReply("ERR unknown command"),
                                MAX_STEPS,
                                Budget.strict());
                    } catch (ScriptRefusedException e) {
                        // The client gets its message.
                    }
                });
    }

    @Test
    void durations() {
        fuzz(
                List.of("250ms", "1.5s", "10 s", "1h30m", "1 day", "PT10S", "-5m"),
                IllegalArgumentException.class,
                DurationText::parse);
    }

    @Test
    void addresses() {
        fuzz(
                List.of("lock-1:7401", "[::1]:7401", "10.0.0.3:65535"),
                ConfigException.class,
                input -> HostPort.parse(input)
                        .ifPresent(it -> assertThat(it.port()).as(input).isBetween(1, 65_535)));
    }

    @Test
    void configurations(@TempDir Path folder) throws Exception {
        String config = """
                cluster: prod
                node: n1
                data: data
                members:
                  - { id: n1, client: "lock-1:7401", raft: "lock-1:7411" }
                  - id: n2
                    client: lock-2:7401
                    raft: lock-2:7411
                tick: { max-interval: 1s }
                snapshot:
                  log-bytes: 1MiB
                """;
        Path file = folder.resolve("node.yaml");
        fuzz(List.of(config, config.replace("\n", "\r\n")), ConfigException.class, input -> {
            Files.write(file, input.getBytes(UTF_8));
            var unused = ConfigFile.load(file);
        });
    }
}
