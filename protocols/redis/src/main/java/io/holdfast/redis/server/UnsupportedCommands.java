package io.holdfast.redis.server;

import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.value.RedisReply;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the errors for what Redis has and Holdfast lacks. Those of scripts exist only as the text of a reply. */
final class UnsupportedCommands {
    private static final int MAX_EXAMINED_CHARS = 200;

    private static final Pattern COMMAND = Pattern.compile("ERR unknown command '([^']*)'");
    private static final Pattern SUBCOMMAND =
            Pattern.compile("ERR unknown subcommand '([A-Za-z_-]{1,24})'\\. Try ([A-Z]+) HELP");

    private static final Pattern FEATURE = Pattern.compile("Holdfast does not support ([A-Za-z._|' -]+)");

    /** Clients offer these extensions when they connect, and expect that most servers refuse them. */
    private static final Set<String> GREETINGS = Set.of("CLIENT MAINT_NOTIFICATIONS", "CLIENT CAPA");

    /**
     * The commands that Redis 8.8 and Valkey 9.1 have added since Redis 7.0. They are not in {@link CommandTable},
     * because its names decide the results of scripts.
     */
    private static final Set<String> NEWER = Set.of("""
            arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset
            arnext arop arring arscan arseek arset clusterscan commandlog delex delifeq digest hexpire hexpireat
            hexpiretime hgetdel hgetex hotkeys hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl increx
            msetex trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr
            vsim waitaof xackdel xcfgset xdelex xidmprecord xnack""".split("\\s+", 0));

    /** The commands of the modules that come with Redis. */
    private static final Pattern OF_MODULE = Pattern.compile("(bf|cf|cms|ft|json|tdigest|topk|ts)\\.[a-z_.]+");

    private UnsupportedCommands() {}

    /** {@return what is unsupported; empty for any other error} */
    static Optional<String> kindOf(RedisReply.ErrorReply error) {
        String text = error.text().substring(0, Math.min(error.text().length(), MAX_EXAMINED_CHARS));
        Matcher command = COMMAND.matcher(text);
        if (command.lookingAt()) {
            return Optional.of(describe(command.group(1).toLowerCase(Locale.ROOT)));
        }
        if (text.startsWith("ERR Unknown Redis command called from script")) {
            return Optional.of("an unknown command in a script");
        }
        Matcher subcommand = SUBCOMMAND.matcher(text);
        if (subcommand.lookingAt()) {
            return Optional.of(subcommand.group(2) + " " + subcommand.group(1).toUpperCase(Locale.ROOT))
                    .filter(kind -> !GREETINGS.contains(kind));
        }
        if (text.startsWith("ERR Holdfast is not configured by CONFIG")) {
            return Optional.of("CONFIG");
        }
        Matcher feature = FEATURE.matcher(text);
        return feature.find() ? Optional.of(feature.group(1).strip()) : Optional.empty();
    }

    /** Shows only the names of commands, because any other word can be a password. */
    private static String describe(String name) {
        if (CommandTable.isUnsupported(name) || CommandTable.isConnectionCommand(name) || NEWER.contains(name)) {
            return name.toUpperCase(Locale.ROOT);
        }
        Matcher ofModule = OF_MODULE.matcher(name);
        return ofModule.matches() ? ofModule.group(1).toUpperCase(Locale.ROOT) + ".*" : "an unknown command";
    }
}
