package io.holdfast.jepsen.wire;

import com.google.protobuf.ByteString;
import io.holdfast.support.client.RespClient;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A connection to the Redis port. An answer is the first line of a reply or of a pushed message. */
public final class RedisClientConnection extends PipelinedConnection {
    /** Does not connect yet. */
    public RedisClientConnection(Traffic traffic) {
        super(traffic);
    }

    /** {@return a command with these words in ASCII} */
    public static WireRequest command(String... words) {
        return command(List.of(words));
    }

    /** {@return a command with these words in ASCII} */
    public static WireRequest command(List<String> words) {
        return WireRequest.of(ByteString.copyFromUtf8(RespClient.encode(words)));
    }

    @Override
    void greet(WireCredentials credentials, Duration timeout) throws IOException {
        send(List.of(command("AUTH", credentials.token()), command("HELLO", "3")));
        awaitAnswers(timeout);
    }

    @Override
    void read(DataInputStream input) throws IOException {
        String first = readValue(input);
        // A cluster without principals refuses AUTH, and needs none.
        answer(first.startsWith("-") && !first.startsWith("-ERR AUTH"), ByteString.copyFromUtf8(first));
    }

    private static String readValue(DataInputStream input) throws IOException {
        String line = textLine(input);
        char type = line.charAt(0);
        int count = "$=*~>%".indexOf(type) < 0 ? -1 : Integer.parseInt(line.substring(1));
        if (type == '$' || type == '=') {
            input.skipNBytes(count < 0 ? 0 : count + 2L);
        } else {
            for (int i = 0; i < (type == '%' ? 2 * count : count); i++) {
                var unused = readValue(input);
            }
        }
        return line;
    }
}
