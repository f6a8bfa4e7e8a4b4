package io.holdfast.redis.script;

import static io.holdfast.redis.script.LuaLibrary.add;
import static io.holdfast.redis.script.LuaLibrary.list;
import static io.holdfast.redis.script.LuaLibrary.position;

import io.holdfast.core.keyspace.Budget;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The library {@code string} of the full dialect. */
final class StringFunctions {
    private StringFunctions() {}

    static LuaTable create() {
        LuaTable string = LuaLibrary.strings();
        add(string, "byte", StringFunctions::codes);
        add(string, "find", a -> find(a, true));
        add(string, "match", a -> find(a, false));
        add(string, "gmatch", StringFunctions::iterator);
        string.set("gfind", string.get("gmatch"));
        add(string, "gsub", StringFunctions::replace);
        add(string, "format", a -> list(LuaFormat.format(a)));
        return string;
    }

    private static List<@Nullable Object> codes(LuaArguments a) {
        String text = a.string(0);
        int start = position(a.integer(1, 1), text.length());
        int end = Math.min(position(a.integer(2, start), text.length()), text.length());
        a.interpreter.allocate(ScriptMeter.VALUE_BYTES * Math.max(0L, end + 1L - start));
        List<@Nullable Object> codes = new ArrayList<>();
        for (int i = Math.max(start, 1); i <= end; i++) {
            codes.add((double) text.charAt(i - 1));
        }
        return codes;
    }

    private static List<@Nullable Object> find(LuaArguments a, boolean withPositions) {
        String text = a.string(0);
        String source = a.string(1);
        int from = Math.clamp(position(a.integer(2, 1), text.length()) - 1L, 0, text.length());
        LuaPattern pattern = new LuaPattern(a, text, source);
        if (withPositions && (LuaInterpreter.isTrue(a.value(3)) || pattern.isPlain())) {
            int start = indexOf(text, source, from, a.interpreter.budget);
            return start < 0 ? list((Object) null) : list(start + 1.0, (double) (start + source.length()));
        }
        int last = pattern.isAnchored() ? from : text.length();
        for (int start = from; start <= last; start++) {
            int end = pattern.matchAt(start, pattern.isAnchored());
            if (end >= 0 && withPositions) {
                List<@Nullable Object> results = new ArrayList<>(List.of(start + 1.0, (double) end));
                results.addAll(pattern.captures());
                return results;
            }
            if (end >= 0) {
                return pattern.capturesOrMatch(start, end);
            }
        }
        return list((Object) null);
    }

    /** Searches like {@link String#indexOf}, whose time can grow with the product of both lengths. */
    private static int indexOf(String text, String part, int from, Budget budget) {
        for (int start = from; start <= text.length() - part.length(); start++) {
            if (start % 16 == 0) {
                budget.chargeWork(1);
            }
            if (part.isEmpty() || text.charAt(start) == part.charAt(0)) {
                budget.chargeWork(1 + part.length() / 16);
                if (text.startsWith(part, start)) {
                    return start;
                }
            }
        }
        return -1;
    }

    private static List<@Nullable Object> iterator(LuaArguments a) {
        String text = a.string(0);
        String source = a.string(1);
        int[] next = {0};
        LuaFunction.Body body = call -> {
            LuaPattern pattern = new LuaPattern(call, text, source);
            for (int start = next[0]; start <= text.length(); start++) {
                int end = pattern.matchAt(start, false);
                if (end >= 0) {
                    next[0] = end == start ? end + 1 : end;
                    return pattern.capturesOrMatch(start, end);
                }
            }
            return list();
        };
        return list(new LuaFunction("gmatch", body, (long) ScriptMeter.TABLE_BYTES + text.length() + source.length()));
    }

    private static List<@Nullable Object> replace(LuaArguments a) {
        String text = a.string(0);
        LuaPattern pattern = new LuaPattern(a, text, a.string(1));
        int most = a.integer(3, Integer.MAX_VALUE);
        Object replacement = a.value(2) instanceof Double ? a.string(2) : a.value(2);
        if (replacement == null
                || !(replacement instanceof String
                        || replacement instanceof LuaTable
                        || LuaInterpreter.isFunction(replacement))) {
            throw a.bad(2, "string/function/table expected");
        }
        LuaBuffer result = new LuaBuffer(a.interpreter);
        int copied = 0;
        int count = 0;
        int last = pattern.isAnchored() ? 0 : text.length();
        int start = 0;
        while (start <= last && count < most) {
            int end = pattern.matchAt(start, pattern.isAnchored());
            if (end >= 0) {
                count++;
                result.append(text, copied, start);
                if (replacement instanceof String template) {
                    expand(template, pattern, text, start, end, result);
                } else {
                    String computed = compute(a, replacement, pattern, start, end);
                    result.append(computed == null ? text.substring(start, end) : computed);
                }
                copied = end;
            }
            start = Math.max(end, start + 1);
        }
        return list(result.append(text, copied, text.length()).finish(), (double) count);
    }

    /** Adds a replacement in which {@code %0} stands for the match, and {@code %1} to {@code %9} for its captures. */
    private static void expand(String template, LuaPattern pattern, String text, int start, int end, LuaBuffer result) {
        int at = 0;
        while (at < template.length()) {
            int escape = template.indexOf('%', at);
            result.append(template, at, escape < 0 ? template.length() : escape);
            if (escape < 0) {
                return;
            }
            char c = escape + 1 < template.length() ? template.charAt(escape + 1) : '\0';
            if (c == '0') {
                result.append(text, start, end);
            } else if (c >= '1' && c <= '9') {
                Object capture = pattern.capture(c - '1', start, end);
                result.append(
                        capture instanceof Double position ? Long.toString(position.longValue()) : (String) capture);
            } else {
                result.append(c);
            }
            at = escape + 2;
        }
    }

    /** {@return the replacement that a table or function gives for a match; null if the match stays} */
    private static @Nullable String compute(LuaArguments a, Object source, LuaPattern pattern, int start, int end) {
        Object value = source instanceof LuaTable table
                ? table.get(pattern.capture(0, start, end))
                : a.callBack(source, pattern.capturesOrMatch(start, end));
        String text = a.interpreter.toText(value);
        if (text == null && LuaInterpreter.isTrue(value)) {
            throw a.error("invalid replacement value (a " + LuaInterpreter.typeOf(value) + ")");
        }
        return text;
    }
}
