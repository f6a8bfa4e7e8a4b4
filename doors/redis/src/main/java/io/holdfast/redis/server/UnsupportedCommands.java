package io.holdfast.redis.server;

import io.holdfast.redis.value.RedisReply;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the errors for what Redis has and Holdfast lacks. Those of scripts exist only as the text of a reply. */
final class UnsupportedCommands {
    private static final int MAX_EXAMINED_CHARS = 200;

    // A word with other characters is no command, and can be a password.
    private static final Pattern COMMAND = Pattern.compile("ERR unknown command '([A-Za-z._-]{1,24})'");
    private static final Pattern SUBCOMMAND =
            Pattern.compile("ERR unknown subcommand '([A-Za-z_-]{1,24})'\\. Try ([A-Z]+) HELP");

    private static final Pattern FEATURE = Pattern.compile("Holdfast does not support ([A-Za-z._|' -]+)");

    private UnsupportedCommands() {}

    /** {@return what is unsupported; empty for any other error} */
    static Optional<String> kindOf(RedisReply.ErrorReply error) {
        String text = error.text().substring(0, Math.min(error.text().length(), MAX_EXAMINED_CHARS));
        Matcher command = COMMAND.matcher(text);
        if (command.lookingAt()) {
            return Optional.of(command.group(1).toUpperCase(Locale.ROOT));
        }
        Matcher subcommand = SUBCOMMAND.matcher(text);
        if (subcommand.lookingAt()) {
            return Optional.of(subcommand.group(2) + " " + subcommand.group(1).toUpperCase(Locale.ROOT));
        }
        if (text.startsWith("ERR Holdfast is not configured by CONFIG")) {
            return Optional.of("CONFIG");
        }
        Matcher feature = FEATURE.matcher(text);
        return feature.find() ? Optional.of(feature.group(1).strip()) : Optional.empty();
    }
}
