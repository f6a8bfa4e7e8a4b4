package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.KeyspaceSettings;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import io.holdfast.redis.script.LuaScript;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Scripts, transactions and commands that only Holdfast has. */
final class ScriptCommands {
    private static final List<String> SCRIPT_FLAGS =
            List.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys");

    private ScriptCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "eval", -3, Kind.SCRIPT, 0, 0, ScriptCommands::evaluate);
        CommandTable.add(commands, "evalsha", -3, Kind.SCRIPT, 0, 0, ScriptCommands::evaluate);

        CommandTable.add(commands, "script", -2, Kind.SCRIPT, 0, 0, ScriptCommands::manage);
        CommandTable.add(commands, "holdfast.token", 2, Kind.READ, (request, arguments) -> {
            OptionalLong token = request.token(arguments.get(1));
            return token.isPresent() ? new RedisReply.Int(token.getAsLong()) : RedisReply.NULL;
        });
        CommandTable.add(commands, "holdfast.lock", -5, Kind.GROW, ScriptCommands::lock);
        CommandTable.add(
                commands,
                "holdfast.revision",
                -2,
                Kind.READ,
                1,
                -1,
                (request, arguments) -> new RedisReply.Array(arguments.subList(1, arguments.size()).stream()
                        .map(name -> new RedisReply.Int(request.watch(name)))
                        .toList()));
        CommandTable.add(commands, "holdfast.exec", -2, Kind.SCRIPT, 0, 0, ScriptCommands::transaction);
    }

    /** Adds the commands of feature level 6. */
    static void addLaterTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "eval_ro", -3, Kind.SCRIPT, 0, 0, ScriptCommands::evaluate);
        CommandTable.add(commands, "evalsha_ro", -3, Kind.SCRIPT, 0, 0, ScriptCommands::evaluate);
        CommandTable.add(
                commands, "holdfast.notifications", -1, Kind.SCRIPT, 0, 0, ScriptCommands::configureNotifications);
        CommandTable.add(commands, "holdfast.tracking", 1, Kind.SCRIPT, 0, 0, (request, arguments) -> {
            request.store.settings.startTracking();
            return RedisReply.OK;
        });
    }

    /** Returns the setting {@code notify-keyspace-events}, or changes it for all clients. */
    private static RedisReply configureNotifications(RedisRequest request, List<String> arguments) {
        KeyspaceSettings settings = request.store.settings;
        if (arguments.size() == 1) {
            return new RedisReply.Bulk(settings.notificationFlags());
        }
        String flags = KeyspaceSettings.normalize(arguments.get(1));
        // Libraries repeat this setting when they start. Only a change affects others and needs the permission.
        if (!flags.equals(settings.notificationFlags())) {
            request.checkAllPermissions("config|set");
            settings.setNotificationFlags(flags);
        }
        return RedisReply.OK;
    }

    private static int keyCount(List<String> arguments) {
        long keys = integerArgument(arguments.get(2));
        if (keys > arguments.size() - 3) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        }
        if (keys < 0) {
            throw new CommandException("ERR Number of keys can't be negative");
        }
        return (int) keys;
    }

    private static RedisReply evaluate(RedisRequest request, List<String> arguments) {
        String command = CommandTable.lowerCase(arguments.getFirst());
        int keys = keyCount(arguments);
        LuaScript script = command.startsWith("evalsha")
                ? request.store.scripts.find(
                        CommandTable.lowerCase(arguments.get(1)), request.rules.dialect(), request.budget())
                : load(request, arguments.get(1));
        if (script == null) {
            throw new CommandException("NOSCRIPT No matching script. Please use EVAL.");
        }
        boolean isReadOnly = command.endsWith("_ro");
        Optional<List<String>> flags = flags(request, script.source());
        if (flags.isPresent() && flags.get().contains("no-writes")) {
            isReadOnly = true;
        } else if (flags.isPresent() && isReadOnly) {
            throw new CommandException("ERR Can not execute a script with write flag using *_ro command.");
        }
        return request.runScript(
                script, arguments.subList(3, 3 + keys), arguments.subList(3 + keys, arguments.size()), isReadOnly);
    }

    private static LuaScript load(RedisRequest request, String source) {
        flags(request, source); // fails if they are invalid
        return request.loadScript(source);
    }

    /** {@return the flags in a first line such as {@code #!lua flags=no-writes}; empty if there is no such line} */
    private static Optional<List<String>> flags(RedisRequest request, String source) {
        if (!request.rules.hasLibraries() || !source.startsWith("#!")) {
            return Optional.empty();
        }
        int end = source.indexOf('\n');
        if (end < 0) {
            throw new CommandException("ERR Invalid script shebang");
        }
        request.chargeElements(end);
        String[] words = source.substring(0, end).strip().split("\\s+", -1);
        if (!words[0].equals("#!lua")) {
            throw new CommandException("ERR Unexpected engine in script shebang: " + words[0]);
        }
        List<String> flags = new ArrayList<>();
        for (int i = 1; i < words.length; i++) {
            if (!words[i].startsWith("flags=")) {
                throw new CommandException("ERR Unknown lua shebang option: " + words[i]);
            }
            String names = words[i].substring("flags=".length());
            flags.addAll(names.isEmpty() ? List.of() : List.of(names.split(",", -1)));
        }
        for (String flag : flags) {
            if (!SCRIPT_FLAGS.contains(flag)) {
                throw new CommandException("ERR Unexpected flag in script shebang: " + flag);
            }
        }
        return Optional.of(flags);
    }

    private static RedisReply manage(RedisRequest request, List<String> arguments) {
        String subcommand = CommandTable.lowerCase(arguments.get(1));
        int words = arguments.size();
        if (subcommand.equals("load") && words == 3) {
            return new RedisReply.Bulk(load(request, arguments.get(2)).sha1());
        }
        if (subcommand.equals("exists") && words > 2) {
            List<RedisReply> known = new ArrayList<>();
            for (String sha1 : arguments.subList(2, words)) {
                known.add(RedisReply.of(request.store.scripts.contains(CommandTable.lowerCase(sha1))));
            }
            return new RedisReply.Array(known);
        }
        if (subcommand.equals("flush") && words <= 3) {
            String mode = words == 2 ? "sync" : CommandTable.lowerCase(arguments.get(2));
            if (!mode.equals("sync") && !mode.equals("async")) {
                throw new CommandException("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
            }
            request.checkAllPermissions("script|flush");
            request.store.scripts.forgetAll();
            return RedisReply.OK;
        }
        if (subcommand.equals("kill") && words == 2) {
            throw new CommandException("NOTBUSY No scripts in execution right now.");
        }
        boolean known = List.of("load", "exists", "flush", "kill").contains(subcommand);
        throw new CommandException(
                known
                        ? "ERR wrong number of arguments for 'script|" + subcommand + "' command"
                        : "ERR unknown subcommand '" + arguments.get(1) + "'. Try SCRIPT HELP.");
    }

    /** Creates a key like {@code SET NX PX}, or renews it for its owner, and returns its fencing token. */
    private static RedisReply lock(RedisRequest request, List<String> arguments) {
        String name = arguments.get(1);
        Text owner = new Text(arguments.get(2));
        if (arguments.size() != 5 || !CommandTable.lowerCase(arguments.get(3)).equals("px")) {
            throw new CommandException("ERR syntax error");
        }
        long deadline = StringCommands.deadline(request, arguments.get(4), 1, "holdfast.lock");
        // Only a Redis key has a token here, so no client can pose as the holder of another protocol.
        boolean mine = request.token(name).isPresent() && owner.equals(request.read(name, Text.class));
        if (!mine && request.exists(name)) {
            return RedisReply.NULL;
        }
        request.set(name, owner, deadline);
        request.announce('$', "set", name);
        request.announce('g', "expire", name);
        return new RedisReply.Int(request.token(name).orElseThrow());
    }

    /**
     * Runs the commands of a transaction, unless a watched key has changed.
     *
     * <p>The arguments are the number of watched keys, the stored name of each with its revision, and then each command
     * with its number of words before it.
     */
    private static RedisReply transaction(RedisRequest request, List<String> arguments) {
        int at = 2;
        for (long watched = integerArgument(arguments.get(1)); watched > 0; watched--) {
            if (at + 2 > arguments.size()) {
                throw new CommandException("ERR syntax error");
            }
            if (request.revision(arguments.get(at)) != integerArgument(arguments.get(at + 1))) {
                return RedisReply.NULL_ARRAY;
            }
            at += 2;
        }
        request.beginTransaction();
        List<RedisReply> replies = new ArrayList<>();
        while (at < arguments.size()) {
            long words = integerArgument(arguments.get(at));
            at++;
            if (words < 1 || words > arguments.size() - at) {
                throw new CommandException("ERR syntax error");
            }
            List<String> command = arguments.subList(at, at + (int) words);
            // Nested transactions could exhaust the stack.
            RedisReply reply = CommandTable.lowerCase(command.getFirst()).equals("holdfast.exec")
                    ? new RedisReply.ErrorReply("ERR Command not allowed inside a transaction")
                    : request.run(command);
            request.chargeReply(reply);
            replies.add(request.budget().isOutputDropped() ? RedisReply.NULL : reply);
            at += (int) words;
        }
        return new RedisReply.Array(replies);
    }
}
