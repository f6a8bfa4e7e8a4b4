package io.holdfast.jepsen.checker;

import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.evidence.Evidence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * In log order, each grant has a greater token than the one before, and the token contains the log index of the grant.
 * An exclusive lock has only one holder.
 */
final class LogOrder implements Checker {
    private static final long TOKENS_PER_ENTRY = 65_536;

    @Override
    public String name() {
        return "log-order";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        Map<String, Map<Long, LockEvent>> holders = new HashMap<>();
        long greatest = 0;
        int grants = 0;
        for (LockEvent event : evidence.log()) {
            Map<Long, LockEvent> ofLock = holders.computeIfAbsent(event.name(), name -> new HashMap<>());
            switch (event.kind()) {
                case ACQUIRED -> {
                    grants++;
                    if (event.token() <= greatest || event.token() < event.logIndex() * TOKENS_PER_ENTRY) {
                        problems.add("token " + event.token() + " of log index " + event.logIndex() + " after token "
                                + greatest);
                    }
                    greatest = Math.max(greatest, event.token());
                    if (!fits(event, ofLock)) {
                        problems.add(event.name() + " was granted to " + event.owner() + " at log index "
                                + event.logIndex() + " while tokens " + ofLock.keySet() + " held it");
                    }
                    ofLock.put(event.token(), event);
                }
                case RELEASED, EXPIRED, REVOKED -> ofLock.remove(event.token());
                default -> {} // does not change the holders in these workloads
            }
        }
        return new Verdict(name(), grants, problems);
    }

    /** The events do not contain the capacity of a semaphore, so other rules check permits. */
    private static boolean fits(LockEvent event, Map<Long, LockEvent> holders) {
        return switch (event.mode()) {
            case "EXCLUSIVE" -> holders.isEmpty();
            case "SHARED" ->
                holders.values().stream().allMatch(other -> other.mode().equals("SHARED"));
            default -> true;
        };
    }
}
