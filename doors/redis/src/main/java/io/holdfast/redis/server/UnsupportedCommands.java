package io.holdfast.redis.server;

import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.value.RedisReply;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the errors for what Redis has and Holdfast lacks. Those of scripts exist only as the text of a reply. */
final class UnsupportedCommands {
    private static final int MAX_EXAMINED_CHARS = 200;

    private static final Pattern COMMAND = Pattern.compile("ERR unknown command '([^']*)'");
    private static final Pattern SUBCOMMAND =
            Pattern.compile("ERR unknown subcommand '([A-Za-z_-]{1,24})'\\. Try ([A-Z]+) HELP");

    private static final Pattern FEATURE = Pattern.compile("Holdfast does not support ([A-Za-z._|' -]+)");

    private UnsupportedCommands() {}

    /** {@return what is unsupported; empty for any other error} */
    static Optional<String> kindOf(RedisReply.ErrorReply error) {
        String text = error.text().substring(0, Math.min(error.text().length(), MAX_EXAMINED_CHARS));
        Matcher command = COMMAND.matcher(text);
        if (command.lookingAt()) {
            // Any other word can be a password.
            String name = command.group(1).toLowerCase(Locale.ROOT);
            boolean isOfRedis = CommandTable.isUnsupported(name) || CommandTable.isConnectionCommand(name);
            return Optional.of(isOfRedis ? name.toUpperCase(Locale.ROOT) : "an unknown command");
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
