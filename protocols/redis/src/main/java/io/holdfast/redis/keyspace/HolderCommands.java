package io.holdfast.redis.keyspace;

import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.value.RedisNumbers;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes renewals and releases, which are exempt from rate limits. The Redis protocol has no commands for them, so
 * this class knows what lock libraries send.
 */
public final class HolderCommands {
    /** Renewals and releases are short. The limit keeps the check quick. */
    static final int MAX_BYTES = 8 << 10;

    private static final List<String> ALWAYS = List.of(
            "expire",
            "pexpire",
            "del",
            "unlink",
            "getdel",
            "delex",
            "delifeq",
            "hdel",
            "expireat",
            "pexpireat",
            "getex",
            "srem",
            "holdfast.leave");

    private static final List<String> RENEWALS = List.of("expire", "pexpire", "expireat", "pexpireat");

    private static final List<String> EXPIRY_OPTIONS = List.of("ex", "px", "exat", "pxat");

    /** The longest value of a {@code SET} that counts as a renewal. */
    private static final int MAX_OWNER_BYTES = 256;

    private HolderCommands() {}

    /**
     * Tells whether a command only sets an expiry, and therefore has a constant cost.
     *
     * @param request its name and arguments, after the {@link RequestOptions} if it has any
     */
    public static boolean isRenewal(List<String> request) {
        List<String> command = RequestOptions.removeFrom(request);
        String name = CommandTable.lowerCase(command.getFirst());
        return RENEWALS.contains(name) || (name.equals("set") && keepsValue(command));
    }

    /** Recognizes {@code SET key owner IFEQ owner PX ms}, with any kind of expiry before or after the condition. */
    private static boolean keepsValue(List<String> set) {
        if (set.size() != 7 || set.get(2).length() > MAX_OWNER_BYTES) {
            return false;
        }
        int condition = set.get(3).equalsIgnoreCase("ifeq") ? 3 : 5;
        return set.get(condition).equalsIgnoreCase("ifeq")
                && set.get(condition + 1).equals(set.get(2))
                && EXPIRY_OPTIONS.contains(CommandTable.lowerCase(set.get(condition == 3 ? 5 : 3)));
    }

    /**
     * Tells whether a command can only renew or release, for any sender.
     *
     * @param request its name and arguments, after the {@link RequestOptions} if it has any
     * @return whether it changes an expiry or deletes, or is a transaction of such commands
     */
    public static boolean renewsOrReleases(List<String> request) {
        List<String> command = RequestOptions.removeFrom(request);
        String name = CommandTable.lowerCase(command.getFirst());
        if (name.equals(BlockingCommands.WAIT)) {
            return number(command, 2) > 0; // the client has a ticket, and keeps its place
        }
        if (!name.equals("holdfast.exec")) {
            return ALWAYS.contains(name);
        }
        long at = 2 + 2 * number(command, 1);
        while (at >= 2
                && at + 1 < command.size()
                && ALWAYS.contains(CommandTable.lowerCase(command.get((int) at + 1)))) {
            at += 1 + Math.max(1, number(command, (int) at));
            if (at == command.size()) {
                return true;
            }
        }
        return false;
    }

    private static long number(List<String> command, int index) {
        return index < command.size()
                ? Math.clamp(RedisNumbers.integer(command.get(index)).orElse(-1), -1, command.size())
                : -1;
    }

    /**
     * Tells whether a command is one with which libraries acquire a lock. Outcomes in a full store depend on the
     * result, so a change needs a new feature level.
     */
    static boolean canAcquire(List<String> command) {
        return switch (CommandTable.lowerCase(command.getFirst())) {
            case "eval", "evalsha", "setnx" -> true;
            case "set" -> command.stream().skip(3).anyMatch("nx"::equalsIgnoreCase);
            default -> false;
        };
    }

    /**
     * Tells whether a command names a key together with its owner: the value of a string, a field of a hash or a member
     * of a set. Outcomes in a full store depend on the result, so a change needs a new feature level.
     */
    static boolean namesOwner(List<String> command, Function<String, @Nullable StoredKey> keys) {
        String name = CommandTable.lowerCase(command.getFirst());
        boolean isScript = name.equals("eval") || name.equals("evalsha");
        // SET NX and SETNX can only acquire.
        boolean canRenew = name.equals("holdfast.lock")
                || (name.equals("set") && command.stream().noneMatch("nx"::equalsIgnoreCase));
        int key = isScript ? 3 : 1;
        if (!(isScript ? number(command, 2) > 0 : canRenew) || command.size() <= key + 1) {
            return false;
        }
        List<String> others = command.subList(key + 1, command.size());
        StoredKey stored = keys.apply(command.get(key));
        return switch (stored == null ? null : stored.value) {
            case StoredValue.Text text -> others.contains(text.value());
            case StoredValue.Hash hash -> others.stream().anyMatch(hash.fields::containsKey);
            case StoredValue.PlainSet set -> others.stream().anyMatch(set.members::contains);
            case null, default -> false;
        };
    }
}
