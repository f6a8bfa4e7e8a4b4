package io.holdfast.redis.server;

import static io.holdfast.redis.server.ServerCommands.bulk;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The state of {@code CLIENT TRACKING} of one connection. Only its thread changes it. */
final class ClientTracking {
    private static final int MAX_PREFIXES = 100;
    private static final int MAX_PREFIX_BYTES = 1_024;
    private static final List<String> FLAGS = List.of("bcast", "optin", "optout", "noloop");

    /**
     * The options of {@code CLIENT TRACKING ON}.
     *
     * @param flags those of {@link #FLAGS} that were given
     * @param redirect the id of the connection that receives the invalidations; 0 for this one
     * @param prefixes the beginnings of the keys that are broadcast
     */
    private record Mode(Set<String> flags, long redirect, List<String> prefixes) {
        boolean has(String flag) {
            return flags.contains(flag);
        }
    }

    private final ClientConnection connection;
    private final CommandSubmitter commands;
    private final TrackedKeys keys;
    private final ConnectionLimits limits;

    /** Null while tracking is off. The thread that delivers messages reads it. */
    private volatile @Nullable Mode mode;

    /** Names this client in its commands, among the clients of all nodes. Empty while tracking is off. */
    private String name = "";

    /** Whether {@code CLIENT CACHING} has made an exception for the next command. */
    private boolean hasException;

    ClientTracking(ClientConnection connection, CommandSubmitter commands, TrackedKeys keys, ConnectionLimits limits) {
        this.connection = connection;
        this.commands = commands;
        this.keys = keys;
        this.limits = limits;
    }

    String name() {
        return name;
    }

    boolean tracksNextReads() {
        Mode present = mode;
        return present != null && !present.has("bcast") && present.has("optin") == hasException;
    }

    void commandEnded() {
        hasException = false;
    }

    /** {@return whether a {@code CLIENT} command switches tracking on or off} */
    static boolean isSwitch(List<String> words) {
        return words.size() > 2 && CommandTable.lowerCase(words.get(1)).equals("tracking");
    }

    /** Runs {@code CLIENT TRACKING}. The keyspace reports changes only after it has been told that they are needed. */
    void switchOnOrOff(List<String> words) {
        Mode wanted = parse(words);
        String state = CommandTable.lowerCase(words.get(2));
        check(state.equals("on") || state.equals("off"), "syntax error");
        if (state.equals("off")) {
            stop();
            connection.reply(RedisReply.OK);
            return;
        }
        Mode combined = combine(mode, wanted);
        boolean wasOff = mode == null;
        mode = combined;
        name = wasOff ? UUID.randomUUID().toString() : name;
        keys.add(name, this, combined.has("bcast"));
        connection.submitAndBlock(List.of("holdfast.tracking"), reply -> {
            if (wasOff && reply instanceof RedisReply.ErrorReply) {
                stop();
            }
            return reply;
        });
    }

    private Mode parse(List<String> words) {
        Set<String> flags = new TreeSet<>();
        long redirect = 0;
        List<String> prefixes = new ArrayList<>();
        for (int i = 3; i < words.size(); i++) {
            String option = CommandTable.lowerCase(words.get(i));
            if (option.equals("redirect") && i + 1 < words.size()) {
                check(redirect == 0, "A client can only redirect to a single other client");
                redirect = RedisNumbers.integerArgument(words.get(++i));
                check(keys.connection(redirect).isPresent(), "The client ID you want redirect to does not exist");
            } else if (option.equals("prefix") && i + 1 < words.size()) {
                prefixes.add(words.get(++i));
            } else {
                check(FLAGS.contains(option), "syntax error");
                flags.add(option);
            }
        }
        return new Mode(flags, redirect, prefixes);
    }

    /** Checks new options against each other and the present ones, whose prefixes stay. */
    private static Mode combine(@Nullable Mode present, Mode wanted) {
        String switchOff = " before disabling tracking for this client, and then re-enabling it with a different mode.";
        check(wanted.has("bcast") || wanted.prefixes.isEmpty(), "PREFIX option requires BCAST mode to be enabled");
        check(
                present == null || present.has("bcast") == wanted.has("bcast"),
                "You can't switch BCAST mode on/off" + switchOff);
        check(
                !wanted.has("bcast") || (!wanted.has("optin") && !wanted.has("optout")),
                "OPTIN and OPTOUT are not compatible with BCAST");
        check(!wanted.has("optin") || !wanted.has("optout"), "You can't use both OPTIN and OPTOUT");
        check(
                present == null
                        || !((present.has("optin") && wanted.has("optout"))
                                || (present.has("optout") && wanted.has("optin"))),
                "You can't switch OPTIN/OPTOUT mode" + switchOff);
        List<String> known = present == null ? List.of() : present.prefixes;
        check(
                known.size() + wanted.prefixes.size() <= MAX_PREFIXES,
                "a client can track at most " + MAX_PREFIXES + " prefixes");
        for (int i = 0; i < wanted.prefixes.size(); i++) {
            String prefix = wanted.prefixes.get(i);
            check(
                    prefix.length() <= MAX_PREFIX_BYTES,
                    "a prefix can have at most " + MAX_PREFIX_BYTES + " bytes, not " + prefix.length());
            checkOverlap(prefix, known, "an existing");
            checkOverlap(prefix, wanted.prefixes.subList(i + 1, wanted.prefixes.size()), "another provided");
        }
        Set<String> prefixes = new TreeSet<>(known);
        prefixes.addAll(wanted.has("bcast") && wanted.prefixes.isEmpty() ? List.of("") : wanted.prefixes);
        return new Mode(wanted.flags, wanted.redirect, List.copyOf(prefixes));
    }

    private static void checkOverlap(String prefix, List<String> others, String kind) {
        for (String other : others) {
            if (prefix.startsWith(other) || other.startsWith(prefix)) {
                throw new CommandException("ERR Prefix '" + prefix + "' overlaps with " + kind + " prefix '" + other
                        + "'. Prefixes for a single client must not overlap.");
            }
        }
    }

    private static void check(boolean isValid, String problem) {
        if (!isValid) {
            throw new CommandException("ERR " + problem);
        }
    }

    void stop() {
        if (mode != null) {
            keys.remove(name);
        }
        mode = null;
        name = "";
        hasException = false;
    }

    /** Answers the other subcommands of {@code CLIENT} that concern tracking. */
    RedisReply answer(String subcommand, List<String> words) {
        check(!isSwitch(words), "Holdfast does not support 'client|tracking' inside MULTI");
        int arity = subcommand.equals("caching") || subcommand.equals("tracking") ? 3 : 2;
        check(words.size() == arity, "wrong number of arguments for 'client|" + subcommand + "' command");
        Mode present = mode;
        RedisReply redirect = new RedisReply.Int(present == null ? -1 : present.redirect);
        return switch (subcommand) {
            case "getredir" -> redirect;
            case "caching" -> makeException(present, CommandTable.lowerCase(words.get(2)));
            default ->
                new RedisReply.Mapping(List.of(
                        bulk("flags"),
                        new RedisReply.Members(
                                RedisReply.strings(shownFlags(present)).items()),
                        bulk("redirect"),
                        redirect,
                        bulk("prefixes"),
                        RedisReply.strings(present == null ? List.of() : present.prefixes)));
        };
    }

    private RedisReply makeException(@Nullable Mode present, String choice) {
        if (present == null) {
            throw new CommandException(
                    "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled");
        }
        check(choice.equals("yes") || choice.equals("no"), "syntax error");
        check(
                choice.equals("no") || present.has("optin"),
                "CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
        check(
                choice.equals("yes") || present.has("optout"),
                "CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
        hasException = true;
        return RedisReply.OK;
    }

    private List<String> shownFlags(@Nullable Mode present) {
        if (present == null) {
            return List.of("off");
        }
        List<String> flags = new ArrayList<>(List.of("on"));
        for (String flag : FLAGS) {
            if (present.has(flag)) {
                flags.add(flag);
            }
            if (present.has(flag) && hasException && flag.startsWith("opt")) {
                flags.add(flag.equals("optin") ? "caching-yes" : "caching-no");
            }
        }
        if (present.redirect != 0 && keys.connection(present.redirect).isEmpty()) {
            flags.add("broken_redir");
        }
        return flags;
    }

    // ---- called by the thread that delivers messages ----

    /** Counts the memory of tracked keys for this connection. */
    void account(long bytes) {
        limits.buffers().addLasting(bytes);
    }

    /** {@return whether there is memory to track a further key of this size} */
    boolean hasRoomFor(long bytes) {
        return limits.buffers().exceededCeiling(bytes).isEmpty();
    }

    /** Sends the invalidation of a key, if the options and the permissions of the client ask for it. */
    void keyChanged(String storedName, boolean isOwnChange) {
        Mode present = mode;
        if (present == null
                || (isOwnChange && present.has("noloop"))
                || (present.has("bcast")
                        && present.prefixes.stream().noneMatch(Databases.keyOf(storedName)::startsWith))) {
            return;
        }
        if (present.redirect == 0) {
            connection.invalidate(storedName);
            return;
        }
        // Both connections must be allowed to read the key, and only its own thread can check that for each.
        RedisReply broken =
                new RedisReply.Array(List.of(bulk("tracking-redir-broken"), new RedisReply.Int(present.redirect)));
        connection.push(broken, () -> {
            Optional<ClientConnection> target = keys.connection(present.redirect);
            if (target.isPresent() && commands.canRead(storedName)) {
                target.get().invalidate(storedName);
            }
            return target.isEmpty() && connection.receivesPushes()
                    ? ClientConnection.Delivery.SEND
                    : ClientConnection.Delivery.SKIP;
        });
    }

    void messagesLost() {
        Mode present = mode;
        connection.close();
        if (present != null) {
            keys.connection(present.redirect).ifPresent(ClientConnection::close);
        }
    }
}
