package io.holdfast.redis.script;

/** An error that ends a script: a message, or a table with the field {@code err}. */
final class LuaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The text with its code, such as {@code ERR user_script:1: stop}. */
    final String text;

    LuaException(String text) {
        super(text, null, false, false);
        this.text = text;
    }
}
