package io.holdfast.server.text;

/** Hides the passwords of addresses in messages. */
public final class Passwords {
    private Passwords() {}

    /**
     * {@return a message without the user and password of an address, and without the value of a password parameter}
     *
     * @param text a message that repeats what a user has typed
     */
    public static String hide(String text) {
        return text.replaceAll("(?i)(password=).*", "$1…")
                .replaceAll("(\\w://).*@", "$1…@")
                .replaceAll("(?<![^\\s'\"=])[^\\s'\"=:]*:(?!//).*@", "…@");
    }
}
