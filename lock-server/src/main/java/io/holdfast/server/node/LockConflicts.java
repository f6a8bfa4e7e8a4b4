package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.LockName;
import io.holdfast.server.health.Trouble;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the locks that have two holders because of data from before an upgrade. Only the log has their names, because
 * the health of a node needs no permission. One thread updates it, and any thread can read it.
 */
final class LockConflicts {
    private static final Logger LOG = LoggerFactory.getLogger(LockConflicts.class);
    private static final int MAX_NAMES = 20;

    private volatile List<LockName> names = List.of();

    static List<LockName> of(LockTable table) {
        return table.conflicts(MAX_NAMES);
    }

    void update(List<LockName> found) {
        if (!names.containsAll(found)) {
            LOG.warn("These locks have a holder and also an etcd key from before the upgrade: {}", found);
        }
        names = found;
    }

    Optional<Trouble> trouble() {
        int count = names.size();
        if (count == 0) {
            return Optional.empty();
        }
        return Optional.of(new Trouble(
                Trouble.Kind.LOCK_CONFLICT,
                (count == 1 ? "1 lock has" : count + (count < MAX_NAMES ? "" : " or more") + " locks have")
                        + " a holder and also an etcd key from before the upgrade, so two clients can believe that they"
                        + " hold it: find the name in the log of this node, and stop one of the two clients"));
    }
}
