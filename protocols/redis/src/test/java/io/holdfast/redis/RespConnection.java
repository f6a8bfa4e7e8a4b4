package io.holdfast.redis;

import io.holdfast.redis.value.RedisReply;
import io.holdfast.support.client.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** A {@link RespClient} whose replies have the types of the port, so that tests can compare them. */
public final class RespConnection implements AutoCloseable {
    private final RespClient client;

    public RespConnection(int port) throws IOException {
        client = new RespClient("127.0.0.1:" + port);
    }

    public RedisReply call(String... command) throws IOException {
        return typed(client.call(List.of(command)));
    }

    /** Sends several commands at once; the caller reads a reply for each. */
    public void send(List<List<String>> commands) throws IOException {
        client.write(commands.stream().map(RespClient::encode).collect(Collectors.joining()));
    }

    public void sendBytes(String bytes) throws IOException {
        client.write(bytes);
    }

    public RedisReply readReply() throws IOException {
        return typed(client.read());
    }

    private static RedisReply typed(RespClient.Value value) {
        String text = value.text();
        List<RedisReply> items =
                value.items().stream().map(RespConnection::typed).toList();
        return switch (value.line().charAt(0)) {
            case '+' -> new RedisReply.Status(text);
            case '-' -> new RedisReply.ErrorReply(text);
            case ':' -> new RedisReply.Int(Long.parseLong(text));
            case ',' -> new RedisReply.Decimal(Double.parseDouble(text.replace("inf", "Infinity")));
            case '_' -> RedisReply.NULL;
            case '$' -> value.line().equals("$-1") ? RedisReply.NULL : new RedisReply.Bulk(text);
            case '*', '>' -> text.equals("-1") ? RedisReply.NULL_ARRAY : new RedisReply.Array(items);
            case '#' -> new RedisReply.Bool(text.equals("t"));
            case '~' -> new RedisReply.Members(items);
            case '%' -> new RedisReply.Mapping(items);
            default -> throw new IllegalStateException("unexpected reply: " + value.line());
        };
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
