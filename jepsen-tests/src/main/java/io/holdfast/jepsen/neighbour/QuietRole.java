package io.holdfast.jepsen.neighbour;

import java.util.ArrayList;
import java.util.List;

/**
 * What a quiet client does, and where.
 *
 * @param port where it connects
 * @param task what it repeats
 * @param isAtLeader whether it uses the leader or a follower
 */
public record QuietRole(ClientPort port, Task task, boolean isAtLeader) {
    /** The step that a quiet client repeats. */
    public enum Task {
        /** Renews one lock with the request that its protocol has for that. */
        RENEW,
        /** Renews one lock with a cheap script, as Redisson does. A node does not know that this is a renewal. */
        RENEW_BY_SCRIPT,
        /** Acquires a new lock and releases it. */
        ACQUIRE
    }

    /** {@return each task at each port that has it} */
    static List<QuietRole> allAt(boolean isAtLeader) {
        List<QuietRole> all = new ArrayList<>();
        for (ClientPort port : ClientPort.values()) {
            for (Task task : Task.values()) {
                if (task != Task.RENEW_BY_SCRIPT || port == ClientPort.REDIS) {
                    all.add(new QuietRole(port, task, isAtLeader));
                }
            }
        }
        return all;
    }

    /** {@return whether the client keeps one lock} */
    public boolean isHolder() {
        return task != Task.ACQUIRE;
    }

    @Override
    public String toString() {
        return port.title()
                + switch (task) {
                    case RENEW -> " renewal";
                    case RENEW_BY_SCRIPT -> " renewal by script";
                    case ACQUIRE -> " acquire";
                }
                + (isAtLeader ? " at the leader" : " at a follower");
    }
}
