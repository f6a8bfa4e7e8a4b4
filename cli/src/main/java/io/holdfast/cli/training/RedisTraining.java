package io.holdfast.cli.training;

import java.io.IOException;
import java.util.UUID;

/** Locks with {@code SET NX PX}, and unlocks with a script. */
final class RedisTraining extends TrainingClient {
    private static final String DELETE =
            "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end";

    private String script = "";

    RedisTraining(int port) throws IOException {
        super(port);
    }

    @Override
    public void lockAndUnlock(String name) throws IOException {
        if (script.isEmpty()) {
            script = call("SCRIPT", "LOAD", DELETE);
        }
        String owner = UUID.randomUUID().toString();
        call("SET", name, owner, "NX", "PX", "10000");
        call("EVALSHA", script, "1", name, owner);
    }

    private String call(String... words) throws IOException {
        StringBuilder command = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            command.append('$')
                    .append(word.length())
                    .append("\r\n")
                    .append(word)
                    .append("\r\n");
        }
        send(command.toString());
        String reply = readLine();
        if (reply.startsWith("-")) {
            throw new IOException(reply);
        }
        return reply.startsWith("$") && !reply.equals("$-1") ? readLine() : reply;
    }
}
