package io.holdfast.redis.keyspace;

import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;

/**
 * A command on data.
 *
 * @param name its name in lower case
 * @param arity number of words with the name; negative if it is the least number
 * @param kind whether it changes keys, and whether scripts may call it
 * @param firstKey index of the first key; 0 if there is none
 * @param lastKey index of the last key; negative if it is counted from the end
 * @param handler what the command does
 */
public record RedisCommand(String name, int arity, Kind kind, int firstKey, int lastKey, Handler handler) {
    /** What a command may do. */
    public enum Kind {
        /** Changes nothing. */
        READ,
        /** Changes keys, but needs no more memory. */
        WRITE,
        /** Changes keys and may need more memory. */
        GROW,
        /** Runs other commands or manages scripts. */
        SCRIPT
    }

    /** What a command does with its arguments; the first one is its name. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Runs the command.
         *
         * @param request gives access to the keys
         * @param arguments the name and arguments
         * @return the reply
         */
        RedisReply run(RedisRequest request, List<String> arguments);
    }

    /**
     * Checks the number of words.
     *
     * @param words number of words with the name
     * @return whether the command can have that many
     */
    public boolean accepts(int words) {
        return arity < 0 ? words >= -arity : words == arity;
    }

    boolean needsMemory() {
        return kind == Kind.GROW;
    }

    boolean allowedInScripts() {
        return kind != Kind.SCRIPT && !CommandTable.isForbiddenInScripts(name);
    }

    boolean changesKeys() {
        return kind == Kind.WRITE || kind == Kind.GROW;
    }

    /** {@return the arguments that are keys, as far as their positions are fixed} */
    List<String> keysOf(List<String> command) {
        int last = lastKey < 0 ? command.size() + lastKey : lastKey;
        List<String> keys = new ArrayList<>();
        for (int i = firstKey; i > 0 && i <= last; i += name.startsWith("mset") ? 2 : 1) {
            keys.add(command.get(i));
        }
        return keys;
    }
}
