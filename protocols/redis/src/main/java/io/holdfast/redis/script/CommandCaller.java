package io.holdfast.redis.script;

import io.holdfast.redis.value.RedisReply;
import java.util.List;

/** Runs the commands that a script calls. */
@FunctionalInterface
public interface CommandCaller {
    /**
     * Runs one command.
     *
     * @param command name and arguments, at least the name
     * @return the reply, also if it is an error
     * @throws ScriptRefusedException if Redis has the command and Holdfast has not
     */
    RedisReply call(List<String> command);

    /**
     * Tells whether the reply to a command is a fencing token that must not be rounded like other numbers.
     *
     * @param name the name of the command
     * @return whether it is
     */
    default boolean returnsToken(String name) {
        return false;
    }

    /**
     * Checks the permissions for a command without running it.
     *
     * @param command name and arguments, at least the name
     * @return 1 or 0; an error if there is no such command
     */
    default RedisReply checkPermissions(List<String> command) {
        return RedisReply.of(true);
    }

    /** {@return the start of {@code math.random}, which is the same on every node} */
    default long randomSeed() {
        return 0;
    }
}
