package io.holdfast.testing;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares what the applications of a {@link ClientHistory} are told with the state of the cluster (invariant I10).
 *
 * <p>It demands more than that no conflicting grant exists: a hold that is reported as held must exist in the cluster.
 */
final class ContractCheck {
    private static final String ALL_LOCKS = "";

    private final InMemoryHoldfast holdfast;
    private final List<Claim> claims = new ArrayList<>();

    // For each application and lock: when an operator last took it away, by the clock of the application.
    private final Map<ClientHistory.App, Map<String, Long>> takenAway = new HashMap<>();

    // Applications whose locks can be lost for a reason that the history has caused.
    private final Set<ClientHistory.App> disturbed = new HashSet<>();

    ContractCheck(InMemoryHoldfast holdfast) {
        this.holdfast = holdfast;
    }

    List<Claim> claims() {
        return claims;
    }

    void revoked(ClientHistory.App app, String name) {
        takenAway.computeIfAbsent(app, it -> new HashMap<>()).put(name, app.now());
        disturbed(app);
    }

    void restored(ClientHistory.App app) {
        revoked(app, ALL_LOCKS);
    }

    void disturbed(ClientHistory.App app) {
        disturbed.add(app);
    }

    /** Checks what must be true at every moment. */
    void checkHolds() {
        for (Claim claim : claims) {
            if (claim.reports.losses.size() > 1) {
                throw new AssertionError(claim + ": its loss was reported twice: " + claim.reports.losses);
            }
            if (!claim.isHeld.getAsBoolean()) {
                continue;
            }
            if (!claim.reports.losses.isEmpty()) {
                throw new AssertionError(claim + " is held after its loss was reported");
            }
            for (Claim.Part part : claim.parts) {
                if (!part.isCurrent(holdfast) && !cannotKnowYet(claim, part)) {
                    throw new AssertionError(
                            claim + " is reported as held, but " + part.name() + " has ended: " + end(part));
                }
            }
        }
    }

    /** The one exception: an operator has ended the hold, and no request that was sent later has extended the lease. */
    private boolean cannotKnowYet(Claim claim, Claim.Part part) {
        Map<String, Long> times = takenAway.getOrDefault(claim.app, Map.of());
        long taken = Math.max(times.getOrDefault(part.name(), 0L), times.getOrDefault(ALL_LOCKS, 0L));
        long since = claim.kind.equals("session") ? Math.max(taken, part.receivedNanos()) : taken;
        return taken != 0 && claim.deadlineNanos.getAsLong() <= since + (long) (claim.ttl.toNanos() * 0.99);
    }

    /** Checks what must be true when no call is under way and no process is frozen. */
    void checkReports() {
        for (Claim claim : claims) {
            if (!claim.isRenewed || claim.isClosed) {
                continue;
            }
            boolean isReported = !claim.reports.losses.isEmpty();
            if (!isReported && !claim.isHeld.getAsBoolean()) {
                throw new AssertionError(claim + " is not held, but its loss was not reported"
                        + (claim.app.isClosed ? " after the client was closed" : ""));
            }
            if (claim.lostFuture.isPresent() && claim.lostFuture.get().isDone() != isReported) {
                throw new AssertionError(claim + ": listener and future disagree about its loss");
            }
            if (isReported) {
                requireCause(claim, claim.reports.losses.getFirst());
            }
        }
    }

    void requireCause(Claim claim, String loss) {
        if (!disturbed.contains(claim.app)) {
            throw new AssertionError(claim + " was lost without a cause: " + loss);
        }
    }

    private String end(Claim.Part part) {
        return holdfast.read(table -> table.history(new LockName(part.name()), 1_000)).events().stream()
                .flatMap(logged -> switch (logged.event()) {
                    case Event.HoldEnded it
                    when it.token().value() == part.token() ->
                        Stream.of(it.how().name());
                    case Event.Converted it when it.before().value() == part.token() -> Stream.of("CONVERTED");
                    case Event.HandedOff it when it.before().value() == part.token() -> Stream.of("HANDED_OFF");
                    default -> Stream.<String>empty();
                })
                .findFirst()
                .orElse("lost in a restore");
    }
}
