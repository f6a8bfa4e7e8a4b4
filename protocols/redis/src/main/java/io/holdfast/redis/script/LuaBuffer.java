package io.holdfast.redis.script;

/** Builds a string for a script, and charges each part before it is added. */
final class LuaBuffer {
    private final ScriptMeter meter;
    private final StringBuilder text = new StringBuilder();

    LuaBuffer(ScriptMeter meter) {
        this.meter = meter;
    }

    LuaBuffer append(char c) {
        reserve(1);
        text.append(c);
        return this;
    }

    LuaBuffer append(String part) {
        return append(part, 0, part.length());
    }

    LuaBuffer append(String source, int from, int to) {
        reserve(to - from);
        text.append(source, from, to);
        return this;
    }

    private void reserve(int bytes) {
        ScriptMeter.refuseLongString((long) text.length() + bytes);
        meter.budget.chargeWork(1);
        meter.allocate(2L * bytes); // the builder doubles its array
    }

    String finish() {
        meter.checkLength(text.length());
        return text.toString();
    }
}
