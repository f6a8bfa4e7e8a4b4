package io.holdfast.redis.script;

import io.holdfast.core.model.Bytes;
import io.holdfast.redis.value.RedisNumbers;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Implements {@code cjson.decode}, with the errors of Redis. Like Redis, it reads all numbers that C can read. */
final class CjsonDecoder {
    /** The value {@code cjson.null}. */
    static final Object NULL = new Object() {
        @Override
        public String toString() {
            return "userdata: (nil)";
        }
    };

    /** The letters that can follow a backslash, and the characters that they stand for. */
    static final String ESCAPES = "\"\\/btnfr";

    static final String ESCAPED = "\"\\/\b\t\n\f\r";

    private static final int WORK_PER_TOKEN = 2;

    /** The beginning of a text that {@code strtod} reads. No part needs backtracking or recursion. */
    private static final Pattern NUMBER = Pattern.compile(
            "[+-]?+(?:0x(?:[0-9a-f]++\\.?+[0-9a-f]*+|\\.[0-9a-f]++)(?:p[+-]?+[0-9]++)?+"
                    + "|(?:[0-9]++\\.?+[0-9]*+|\\.[0-9]++)(?:e[+-]?+[0-9]++)?+|infinity|inf|nan)",
            Pattern.CASE_INSENSITIVE);

    /** The kinds of tokens, with the names that errors show. The first six are the characters of {@link #SYMBOLS}. */
    private enum Token {
        T_OBJ_BEGIN,
        T_OBJ_END,
        T_ARR_BEGIN,
        T_ARR_END,
        T_COLON,
        T_COMMA,
        T_STRING,
        T_NUMBER,
        T_BOOLEAN,
        T_NULL,
        T_END,
        INVALID
    }

    private static final String SYMBOLS = "{}[]:,";

    private final LuaArguments call;
    private final String json;
    private int at;

    // The present token. The value of an invalid one describes the problem.
    private Token token = Token.T_END;
    private int tokenStart;
    private Object value = NULL;

    private CjsonDecoder(LuaArguments call) {
        this.call = call;
        this.json = call.copiedString(0, 2);
    }

    static Object decode(LuaArguments call) {
        CjsonDecoder decoder = new CjsonDecoder(call);
        if (decoder.json.length() >= 2 && (decoder.charAt(0) == 0 || decoder.charAt(1) == 0)) {
            throw call.error("JSON parser does not support UTF-16 or UTF-32");
        }
        decoder.advance();
        Object result = decoder.readValue();
        decoder.expect(Token.T_END, "the end");
        return result;
    }

    /** Reads the value that begins with the present token, and advances to the token after it. */
    private Object readValue() {
        Object result = switch (token) {
            case T_STRING, T_NUMBER, T_BOOLEAN, T_NULL -> value;
            case T_OBJ_BEGIN, T_ARR_BEGIN -> readTable(token == Token.T_OBJ_BEGIN);
            default -> throw unexpected("value");
        };
        advance();
        return result;
    }

    private LuaTable readTable(boolean isObject) {
        call.interpreter.enter(1);
        call.interpreter.allocate(2L * ScriptMeter.TABLE_BYTES);
        LuaTable table = new LuaTable();
        Token closing = isObject ? Token.T_OBJ_END : Token.T_ARR_END;
        advance();
        for (int count = 0; token != closing; count++) {
            if (count > 0) {
                expect(Token.T_COMMA, isObject ? "comma or object end" : "comma or array end");
                advance();
            }
            call.interpreter.allocate((isObject ? ScriptMeter.FIELD_BYTES : 0) + 2L * ScriptMeter.VALUE_BYTES);
            Object key = isObject ? readKey() : (Object) (count + 1.0);
            table.set(key, readValue());
        }
        call.interpreter.leave(1);
        return table;
    }

    private Object readKey() {
        expect(Token.T_STRING, "object key string");
        Object key = value;
        advance();
        expect(Token.T_COLON, "colon");
        advance();
        return key;
    }

    private void expect(Token expected, String name) {
        if (token != expected) {
            throw unexpected(name);
        }
    }

    private LuaException unexpected(String expected) {
        return call.error("Expected " + expected + " but found " + (token == Token.INVALID ? value : token)
                + " at character " + (tokenStart + 1));
    }

    private char charAt(int index) {
        return index < json.length() ? json.charAt(index) : '\0';
    }

    private void advance() {
        call.interpreter.budget.chargeWork(WORK_PER_TOKEN);
        while (" \t\n\r".indexOf(charAt(at)) >= 0) {
            at++;
        }
        tokenStart = at;
        char c = charAt(at);
        if (c == 0) {
            token = Token.T_END;
        } else if (SYMBOLS.indexOf(c) >= 0) {
            token = Token.values()[SYMBOLS.indexOf(c)];
            at++;
        } else if (c == '"') {
            readString();
        } else if (!readWord("true", Token.T_BOOLEAN, true)
                && !readWord("false", Token.T_BOOLEAN, false)
                && !readWord("null", Token.T_NULL, NULL)) {
            readNumber(c);
        }
    }

    private boolean readWord(String word, Token kind, Object meaning) {
        boolean isFound = json.startsWith(word, at);
        if (isFound) {
            at += word.length();
            token = kind;
            value = meaning;
        }
        return isFound;
    }

    private void readNumber(char first) {
        Matcher number = NUMBER.matcher(json).region(at, json.length());
        if (first == '.' || !number.lookingAt()) {
            invalid(first == '-' || first == '+' ? "invalid number" : "invalid token");
            return;
        }
        // Numbers with many digits or a large exponent are read with arbitrary precision.
        call.interpreter.budget.chargeWork(8L + 2L * (number.end() - at));
        token = Token.T_NUMBER;
        value = RedisNumbers.decimal(number.group()).orElseThrow();
        at = number.end();
    }

    private void readString() {
        StringBuilder text = new StringBuilder();
        at++;
        while (charAt(at) != '"') {
            int simple = ESCAPES.indexOf(charAt(at + 1));
            if (charAt(at) == 0) {
                invalid("unexpected end of string");
                return;
            } else if (charAt(at) != '\\') {
                text.append(json.charAt(at++));
            } else if (simple >= 0) {
                text.append(ESCAPED.charAt(simple));
                at += 2;
            } else if (charAt(at + 1) != 'u' || !readCodePoint(text)) {
                invalid(charAt(at + 1) == 'u' ? "invalid unicode escape code" : "invalid escape code");
                return;
            }
        }
        at++;
        token = Token.T_STRING;
        value = text.toString();
    }

    /** Adds the UTF-8 of an escaped code point, which can be a pair of surrogates, and returns whether it is valid. */
    private boolean readCodePoint(StringBuilder text) {
        int first = escapedUnit(at);
        if (first < 0 || Character.isLowSurrogate((char) first)) {
            return false;
        }
        String units = String.valueOf((char) first);
        if (Character.isHighSurrogate((char) first)) {
            int second = escapedUnit(at + 6);
            if (second < 0 || !Character.isLowSurrogate((char) second)) {
                return false;
            }
            units += (char) second;
        }
        text.append(Bytes.encodeUtf8(units));
        at += 6 * units.length();
        return true;
    }

    /** {@return the value of a backslash, the letter u and four hexadecimal digits; -1 if they are not there} */
    private int escapedUnit(int start) {
        boolean isValid = charAt(start) == '\\' && charAt(start + 1) == 'u';
        for (int i = start + 2; i < start + 6; i++) {
            isValid &= HexFormat.isHexDigit(charAt(i));
        }
        return isValid ? HexFormat.fromHexDigits(json, start + 2, start + 6) : -1;
    }

    private void invalid(String problem) {
        token = Token.INVALID;
        tokenStart = at;
        value = problem;
    }
}
