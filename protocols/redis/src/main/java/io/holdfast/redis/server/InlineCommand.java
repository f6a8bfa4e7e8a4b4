package io.holdfast.redis.server;

import io.holdfast.core.model.Bytes;
import io.netty.handler.codec.DecoderException;
import java.util.ArrayList;
import java.util.List;

/** Splits a command that was typed as one line. */
final class InlineCommand {
    private InlineCommand() {}

    /**
     * Splits at spaces. Words may be in quotes; double quotes know escapes such as {@code \n} and {@code \x41}.
     *
     * @param text the line, which Netty has decoded as UTF-8
     * @return the words, with one byte in each character
     */
    static List<String> split(String text) {
        if (text.indexOf('\ufffd') >= 0) {
            throw new DecoderException("inline command is not UTF-8; write other bytes as \"\\xNN\"");
        }
        String line = Bytes.encodeUtf8(text);
        List<String> words = new ArrayList<>();
        int at = 0;
        while (true) {
            while (at < line.length() && isSpace(line.charAt(at))) {
                at++;
            }
            if (at == line.length()) {
                return words;
            }
            StringBuilder word = new StringBuilder();
            while (at < line.length() && !isSpace(line.charAt(at))) {
                char c = line.charAt(at);
                if (c == '"' || c == '\'') {
                    at = readQuoted(line, at + 1, c, word);
                    if (at < line.length() && !isSpace(line.charAt(at))) {
                        throw unbalanced();
                    }
                } else {
                    word.append(c);
                    at++;
                }
            }
            words.add(word.toString());
        }
    }

    /** Reads up to the closing quote and returns the index after it. */
    private static int readQuoted(String line, int start, char quote, StringBuilder word) {
        int at = start;
        while (at < line.length() && line.charAt(at) != quote) {
            char c = line.charAt(at++);
            if (c != '\\' || at == line.length()) {
                word.append(c);
            } else if (quote == '\'') {
                boolean escaped = line.charAt(at) == '\'';
                word.append(escaped ? '\'' : '\\');
                at += escaped ? 1 : 0;
            } else if (line.charAt(at) == 'x' && at + 2 < line.length() && hex(line, at + 1) >= 0) {
                word.append((char) hex(line, at + 1));
                at += 3;
            } else {
                int simple = "nrtba".indexOf(line.charAt(at));
                word.append(simple < 0 ? line.charAt(at) : "\n\r\t\b\u0007".charAt(simple));
                at++;
            }
        }
        if (at == line.length()) {
            throw unbalanced();
        }
        return at + 1;
    }

    private static int hex(String line, int at) {
        int high = Character.digit(line.charAt(at), 16);
        int low = Character.digit(line.charAt(at + 1), 16);
        return high < 0 || low < 0 ? -1 : high * 16 + low;
    }

    private static boolean isSpace(char c) {
        return c == ' ' || (c >= '\t' && c <= '\r') || c == 0;
    }

    private static DecoderException unbalanced() {
        return new DecoderException("unbalanced quotes in request");
    }
}
