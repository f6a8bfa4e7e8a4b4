package io.holdfast.support.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A blocking client for the Redis protocol, version 2 and 3. Pushed messages are read like replies. Each character of a
 * string is one byte, as in ISO 8859-1. Used by one thread.
 */
public final class RespClient implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket socket;
    private final DataInputStream input;

    /**
     * A reply as it was sent.
     *
     * @param line its first line, which begins with the character of its type
     * @param text the content of a bulk string; for other types, the rest of the first line
     * @param items the elements of an array, set or message; the keys and values of a map in turn
     */
    public record Value(String line, String text, List<Value> items) {}

    /** Connects to host:port. */
    public RespClient(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
    }

    /**
     * Sends commands one after the other, on a connection of their own.
     *
     * @return the first line of the last reply; empty if the server does not answer
     */
    public static String lastReply(String address, List<List<String>> commands) {
        try (RespClient client = new RespClient(address)) {
            client.socket.setSoTimeout(TIMEOUT_MILLIS / 2);
            String line = "";
            for (List<String> command : commands) {
                line = client.call(command).line();
            }
            return line;
        } catch (IOException e) {
            return "";
        }
    }

    /** {@return the bytes of a command} */
    public static String encode(List<String> words) {
        StringBuilder bytes = new StringBuilder("*" + words.size() + "\r\n");
        words.forEach(word -> bytes.append("$" + word.length() + "\r\n" + word + "\r\n"));
        return bytes.toString();
    }

    /** {@return the reply to a command} */
    public Value call(List<String> words) throws IOException {
        write(encode(words));
        return read();
    }

    /** Sends any bytes, also invalid ones. */
    public void write(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    /** {@return the next reply or message} */
    public Value read() throws IOException {
        String line = readLine();
        char type = line.charAt(0);
        String text = line.substring(1);
        int count = "$*~>%".indexOf(type) < 0 ? 0 : Integer.parseInt(text);
        if (type == '$') {
            byte[] bytes = new byte[Math.max(0, count)];
            input.readFully(bytes);
            input.skipNBytes(count < 0 ? 0 : 2);
            return new Value(line, new String(bytes, ISO_8859_1), List.of());
        }
        List<Value> items = new ArrayList<>();
        while (items.size() < (type == '%' ? 2 * count : count)) {
            items.add(read());
        }
        return new Value(line, text, items);
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = input.readUnsignedByte(); next != '\r'; next = input.readUnsignedByte()) {
            line.append((char) next);
        }
        input.skipNBytes(1);
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
