package io.holdfast.redis.keyspace;

import io.holdfast.redis.script.CommandCaller;
import io.holdfast.redis.script.ScriptRefusedException;
import io.holdfast.redis.value.RedisReply;
import java.util.List;

/** Checks and runs the commands that one script calls. */
final class ScriptCalls implements CommandCaller {
    private final RedisRequest request;
    private final boolean isReadOnly;

    ScriptCalls(RedisRequest request, boolean isReadOnly) {
        this.request = request;
        this.isReadOnly = isReadOnly;
    }

    @Override
    public RedisReply call(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.find(name, request.rules.featureLevel());
        if (found == null) {
            if (CommandTable.isUnsupported(name)) {
                throw new ScriptRefusedException("Holdfast does not support the command '" + name + "' in scripts");
            }
            return new RedisReply.ErrorReply(
                    CommandTable.isConnectionCommand(name)
                            ? CommandTable.NOT_IN_SCRIPTS
                            : "ERR Unknown Redis command called from script");
        }
        if (!found.accepts(command.size())) {
            return new RedisReply.ErrorReply("ERR Wrong number of args calling Redis command from script");
        }
        if (!found.allowedInScripts()) {
            return new RedisReply.ErrorReply(CommandTable.NOT_IN_SCRIPTS);
        }
        if (isReadOnly && found.changesKeys()) {
            return new RedisReply.ErrorReply("ERR Write commands are not allowed from read-only scripts.");
        }
        if (found.needsMemory() && request.isFullWithoutBudgets()) {
            throw new ScriptRefusedException(
                    "the keyspace has reached its limit of " + request.limits.maxBytes() + " bytes");
        }
        return request.run(found, command);
    }

    @Override
    public boolean returnsToken(String name) {
        return request.rules.hasStrictKeys()
                && (name.equalsIgnoreCase("holdfast.lock") || name.equalsIgnoreCase("holdfast.token"));
    }

    @Override
    public RedisReply checkPermissions(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.find(name, request.rules.featureLevel());
        if (found == null) {
            return CommandTable.isUnsupported(name) || CommandTable.isConnectionCommand(name)
                    ? RedisReply.of(false)
                    : new RedisReply.ErrorReply("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        if (!found.accepts(command.size())) {
            return RedisReply.of(false);
        }
        request.chargeArguments(command);
        return RedisReply.of(
                name.endsWith("publish")
                        ? request.canPublish(command.get(1))
                        : found.keysOf(command).stream().allMatch(key -> request.canUse(key, found.changesKeys())));
    }

    @Override
    public long randomSeed() {
        return request.nextRandom();
    }
}
