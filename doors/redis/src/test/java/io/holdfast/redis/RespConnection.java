package io.holdfast.redis;

import io.holdfast.redis.value.RedisReply;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A blocking client for the Redis protocol, version 2 and 3. Pushed messages are read like replies. */
public final class RespConnection implements AutoCloseable {
    private final Socket socket;
    private final DataInputStream input;
    private final OutputStream output;

    public RespConnection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(20_000);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
        output = socket.getOutputStream();
    }

    public RedisReply call(String... command) throws IOException {
        send(List.of(List.of(command)));
        return readReply();
    }

    /** Sends several commands at once; the caller reads a reply for each. */
    public void send(List<List<String>> commands) throws IOException {
        StringBuilder bytes = new StringBuilder();
        for (List<String> command : commands) {
            bytes.append('*').append(command.size()).append("\r\n");
            for (String word : command) {
                bytes.append('$')
                        .append(word.length())
                        .append("\r\n")
                        .append(word)
                        .append("\r\n");
            }
        }
        sendBytes(bytes.toString());
    }

    public void sendBytes(String bytes) throws IOException {
        output.write(bytes.getBytes(StandardCharsets.ISO_8859_1));
        output.flush();
    }

    public RedisReply readReply() throws IOException {
        int type = input.readByte();
        String line = readLine();
        return switch (type) {
            case '+' -> new RedisReply.Status(line);
            case '-' -> new RedisReply.ErrorReply(line);
            case ':' -> new RedisReply.Int(Long.parseLong(line));
            case ',' -> new RedisReply.Decimal(decimal(line));
            case '_' -> RedisReply.NULL;
            case '$' -> {
                int length = Integer.parseInt(line);
                if (length < 0) {
                    yield RedisReply.NULL;
                }
                byte[] bytes = input.readNBytes(length + 2);
                yield new RedisReply.Bulk(new String(bytes, 0, length, StandardCharsets.ISO_8859_1));
            }
            case '*', '>' -> {
                int count = Integer.parseInt(line);
                yield count < 0 ? RedisReply.NULL_ARRAY : new RedisReply.Array(readReplies(count));
            }
            case '#' -> new RedisReply.Bool(line.equals("t"));
            case '~' -> new RedisReply.Members(readReplies(Integer.parseInt(line)));
            case '%' -> new RedisReply.Mapping(readReplies(2 * Integer.parseInt(line)));
            default -> throw new IOException("unexpected reply: " + (char) type + line);
        };
    }

    private List<RedisReply> readReplies(int count) throws IOException {
        List<RedisReply> items = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            items.add(readReply());
        }
        return items;
    }

    private static double decimal(String text) {
        return switch (text) {
            case "inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            default -> Double.parseDouble(text);
        };
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        while (true) {
            int next = input.read();
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            if (next == '\r') {
                input.readByte();
                return line.toString();
            }
            line.append((char) next);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
