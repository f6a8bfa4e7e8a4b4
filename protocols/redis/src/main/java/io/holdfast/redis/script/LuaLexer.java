package io.holdfast.redis.script;

import io.holdfast.redis.value.RedisNumbers;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** Splits a script into tokens. {@link #advance} makes the next token the current one. */
final class LuaLexer {
    /** What a token is; keywords and operators are symbols. */
    enum Kind {
        NAME,
        NUMBER,
        STRING,
        SYMBOL,
        END
    }

    private static final List<String> KEYWORDS = List.of(
            "and",
            "break",
            "do",
            "else",
            "elseif",
            "end",
            "false",
            "for",
            "function",
            "if",
            "in",
            "local",
            "nil",
            "not",
            "or",
            "repeat",
            "return",
            "then",
            "true",
            "until",
            "while");

    /** Longer operators first. */
    private static final List<String> OPERATORS = List.of(
            "...", "..", "==", "~=", "<=", ">=", "+", "-", "*", "/", "%", "^", "#", "<", ">", "=", "(", ")", "{", "}",
            "[", "]", ";", ":", ",", ".");

    private final String source;
    private int at;
    private int nextLine = 1;

    /** The current token. */
    Kind kind = Kind.END;

    /** The name, symbol or contents of the string. */
    String text = "";

    double number;
    int line = 1;

    /** Line of the token before the current one. */
    int previousLine = 1;

    LuaLexer(String source) {
        this.source = source;
        if (source.startsWith("#")) {
            skipLine();
        }
        advance();
    }

    void advance() {
        previousLine = line;
        skipSpaceAndComments();
        line = nextLine;
        if (at >= source.length()) {
            set(Kind.END, "<eof>");
            return;
        }
        char c = source.charAt(at);
        if (isNameStart(c)) {
            int start = at;
            while (at < source.length() && (isNameStart(source.charAt(at)) || isDigit(source.charAt(at)))) {
                at++;
            }
            String word = source.substring(start, at);
            set(KEYWORDS.contains(word) ? Kind.SYMBOL : Kind.NAME, word);
        } else if (isDigit(c) || (c == '.' && at + 1 < source.length() && isDigit(source.charAt(at + 1)))) {
            readNumber();
        } else if (c == '"' || c == '\'') {
            readString(c);
        } else if (c == '[' && longBracketLevel() >= 0) {
            String contents = readLongBracket("string");
            set(Kind.STRING, contents);
        } else {
            for (String operator : OPERATORS) {
                if (operator.charAt(0) == c && source.startsWith(operator, at)) {
                    at += operator.length();
                    set(Kind.SYMBOL, operator);
                    return;
                }
            }
            throw error("unexpected symbol near '" + c + "'");
        }
    }

    boolean is(String symbol) {
        return kind == Kind.SYMBOL && text.equals(symbol);
    }

    /** A syntax error in Lua's words, at the current line. */
    LuaSyntaxException error(String message) {
        return new LuaSyntaxException("user_script:" + nextLine + ": " + message);
    }

    /** A syntax error that names the current token. */
    LuaSyntaxException errorNear(String message) {
        return new LuaSyntaxException("user_script:" + line + ": " + message + " near '" + text + "'");
    }

    private void set(Kind newKind, String newText) {
        kind = newKind;
        text = newText;
    }

    private void skipSpaceAndComments() {
        while (at < source.length()) {
            char c = source.charAt(at);
            if (c == '\n') {
                nextLine++;
                at++;
            } else if (c == ' ' || (c >= '\t' && c <= '\r')) {
                at++;
            } else if (source.startsWith("--", at)) {
                at += 2;
                if (at < source.length() && source.charAt(at) == '[' && longBracketLevel() >= 0) {
                    readLongBracket("comment");
                } else {
                    skipLine();
                }
            } else {
                return;
            }
        }
    }

    private void skipLine() {
        while (at < source.length() && source.charAt(at) != '\n') {
            at++;
        }
    }

    private void readNumber() {
        int start = at;
        while (at < source.length()) {
            char c = source.charAt(at);
            boolean sign = (c == '+' || c == '-') && "eE".indexOf(source.charAt(at - 1)) >= 0 && at > start;
            if (!isNameStart(c) && !isDigit(c) && c != '.' && !sign) {
                break;
            }
            at++;
        }
        String digits = source.substring(start, at);
        OptionalDouble value = RedisNumbers.decimal(digits);
        if (value.isEmpty()) {
            throw error("malformed number near '" + digits + "'");
        }
        set(Kind.NUMBER, digits);
        number = value.getAsDouble();
    }

    private void readString(char quote) {
        StringBuilder contents = new StringBuilder();
        int start = at++;
        while (true) {
            if (at >= source.length()) {
                throw error("unfinished string near '<eof>'");
            }
            char c = source.charAt(at++);
            if (c == quote) {
                break;
            }
            if (c == '\n') {
                throw error("unfinished string near '" + source.substring(start, at - 1) + "'");
            }
            if (c != '\\') {
                contents.append(c);
            } else if (at < source.length()) {
                readEscape(contents);
            }
        }
        set(Kind.STRING, contents.toString());
    }

    private void readEscape(StringBuilder contents) {
        char c = source.charAt(at++);
        int simple = "abfnrtv".indexOf(c);
        if (simple >= 0) {
            contents.append("\u0007\b\f\n\r\t\u000b".charAt(simple));
        } else if (isDigit(c)) {
            int value = c - '0';
            for (int i = 0; i < 2 && at < source.length() && isDigit(source.charAt(at)); i++) {
                value = value * 10 + source.charAt(at++) - '0';
            }
            if (value > 255) {
                throw error("escape sequence too large near '\\" + value + "'");
            }
            contents.append((char) value);
        } else {
            if (c == '\n') {
                nextLine++;
            }
            contents.append(c);
        }
    }

    /** {@return the number of equals signs in the opening of a long bracket such as {@code [==[}; -1 if it is none} */
    private int longBracketLevel() {
        int end = at + 1;
        while (end < source.length() && source.charAt(end) == '=') {
            end++;
        }
        return end < source.length() && source.charAt(end) == '[' ? end - at - 1 : -1;
    }

    private String readLongBracket(String what) {
        int level = longBracketLevel();
        int start = at + level + 2;
        int end = source.indexOf("]" + "=".repeat(level) + "]", start);
        if (end < 0) {
            throw error("unfinished long " + what + " near '<eof>'");
        }
        at = end + level + 2;
        String contents = source.substring(start, end);
        nextLine += (int) contents.chars().filter(c -> c == '\n').count();
        return contents.startsWith("\n") ? contents.substring(1) : contents;
    }

    private static boolean isNameStart(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    /** A script that is not Lua, or not of the supported subset. */
    static final class LuaSyntaxException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LuaSyntaxException(@Nullable String message) {
            super(message, null, false, false);
        }
    }
}
