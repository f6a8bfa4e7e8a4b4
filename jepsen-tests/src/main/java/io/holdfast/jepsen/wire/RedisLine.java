package io.holdfast.jepsen.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.List;
import java.util.Objects;

/** Sends commands to the Redis port of a node, on a connection of their own. */
public final class RedisLine {
    private static final int TIMEOUT_MILLIS = 10_000;

    private RedisLine() {}

    /**
     * Sends commands whose replies have one line each.
     *
     * @param address host:port
     * @param commands the words of each command, in ASCII
     * @return the reply to the last command; empty if the node does not answer
     */
    public static String send(String address, List<List<String>> commands) {
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)))) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            BufferedReader replies = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
            String reply = "";
            for (List<String> words : commands) {
                StringBuilder command = new StringBuilder("*" + words.size() + "\r\n");
                words.forEach(word -> command.append("$" + word.length() + "\r\n" + word + "\r\n"));
                socket.getOutputStream().write(command.toString().getBytes(US_ASCII));
                reply = Objects.requireNonNullElse(replies.readLine(), "");
            }
            return reply;
        } catch (IOException e) {
            return "";
        }
    }
}
