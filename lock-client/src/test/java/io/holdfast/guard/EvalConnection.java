package io.holdfast.guard;

import io.holdfast.support.client.RespClient;
import io.holdfast.support.server.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** A connection to a real Redis that reports errors as exceptions, like the usual libraries. For one thread. */
final class EvalConnection implements RedisFence.Eval, AutoCloseable {
    private final RespClient client;

    EvalConnection(RedisServer server) throws IOException {
        client = new RespClient(server.address());
    }

    String get(String key) throws IOException {
        return call(List.of("GET", key));
    }

    @Override
    public Object eval(String script, List<String> keys, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("EVAL", script, Integer.toString(keys.size())));
        command.addAll(keys);
        command.addAll(arguments);
        try {
            return call(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String call(List<String> command) throws IOException {
        RespClient.Value reply = client.call(command);
        if (reply.line().startsWith("-")) {
            throw new IOException(reply.line());
        }
        return reply.text();
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
