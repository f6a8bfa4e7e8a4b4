package io.holdfast.core.keyspace;

import io.holdfast.core.command.Command;
import java.util.List;

/**
 * Tells the feature level that a command needs, including the level of its keyspace. Immutable.
 *
 * @param keyspaces the keyspaces of the lock table
 */
public record CommandLevels(List<KeyspaceType> keyspaces) {
    /** Copies the list. */
    public CommandLevels {
        keyspaces = List.copyOf(keyspaces);
    }

    /** {@return the level that a command needs} */
    public int of(Command command) {
        if (command instanceof Command.OnKeyspace on) {
            for (KeyspaceType type : keyspaces) {
                if (type.id().equals(on.keyspace())) {
                    return Math.max(on.featureLevel(), type.featureLevel());
                }
            }
        }
        return command.featureLevel();
    }
}
