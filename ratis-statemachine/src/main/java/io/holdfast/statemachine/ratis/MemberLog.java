package io.holdfast.statemachine.ratis;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when members are added or removed, and when followers stop and start to answer the leader. Thread safe. */
final class MemberLog {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLog.class);

    /** Much longer than the time between two heartbeats, and than a usual pause of a JVM. */
    private static final long SILENT_MILLIS = 5_000;

    private static final long SLOW_LINK_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private Set<String> members = Set.of();
    private final Set<String> removed = new HashSet<>();
    private final Set<String> silent = new HashSet<>();
    private final Map<String, Long> slowLoggedNanos = new HashMap<>();

    /** Logs how the members in a log entry differ from the previous ones. */
    synchronized void membersAre(long index, Set<String> now) {
        for (String id : members) {
            if (!now.contains(id)) {
                removed.add(id);
                LOG.info("Member {} was removed at log index {}", id, index);
            }
        }
        for (String id : now) {
            if (!members.isEmpty() && !members.contains(id)) {
                LOG.info(
                        "Member {} was added at log index {}{}",
                        id,
                        index,
                        removed.remove(id) ? "; it has rejoined with an empty data folder" : "");
            }
        }
        members = now;
    }

    /** Logs changes, given the time since the last answer of each follower; there are none unless this node leads. */
    synchronized void followersAre(Map<String, Long> silenceMillis) {
        silent.retainAll(silenceMillis.keySet());
        silenceMillis.forEach((id, millis) -> {
            if (millis >= SILENT_MILLIS && silent.add(id)) {
                LOG.warn("Member {} has not answered the leader for {} s", id, millis / 1_000);
            } else if (millis < SILENT_MILLIS && silent.remove(id)) {
                LOG.info("Member {} answers again", id);
            }
        });
    }

    /** Logs each follower with a slow link once a minute, given their descriptions by node id. */
    synchronized void slowLinksAre(Map<String, String> descriptions) {
        long now = System.nanoTime();
        slowLoggedNanos.keySet().retainAll(descriptions.keySet());
        slowLoggedNanos.values().removeIf(logged -> now - logged >= SLOW_LINK_INTERVAL_NANOS);
        descriptions.forEach((id, description) -> {
            if (slowLoggedNanos.putIfAbsent(id, now) == null) {
                LOG.warn("A member catches up slowly: {}", description);
            }
        });
    }
}
