package io.holdfast.jepsen.longrun;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts errors of clients and elections, and tells those that a restart explains from the others. Times are those of
 * {@link System#nanoTime()}. Thread safe.
 */
final class Disturbances {
    private static final int MAX_DESCRIPTIONS = 20;

    private final List<String> descriptions = new ArrayList<>();
    private long term;
    private boolean isRestarting;
    private long calmSinceNanos;
    private long errorsInRestarts;
    private long otherErrors;
    private long electionsInRestarts;
    private long otherElections;

    /** Starts with a cluster that has a leader in this term. */
    Disturbances(long term, long nowNanos) {
        this.term = term;
        calmSinceNanos = nowNanos;
    }

    synchronized void restartBegins() {
        isRestarting = true;
    }

    /** The usual leader has taken over again, in this term. */
    synchronized void restartEnded(long newTerm, long nowNanos) {
        sawTerm(newTerm);
        isRestarting = false;
        calmSinceNanos = nowNanos;
    }

    /** Each election raises the term by one. */
    synchronized void sawTerm(long newTerm) {
        if (newTerm <= term) {
            return;
        }
        if (isRestarting) {
            electionsInRestarts += newTerm - term;
        } else {
            otherElections += newTerm - term;
            describe("the term rose from " + term + " to " + newTerm + " without a restart");
        }
        term = newTerm;
    }

    /** A restart explains the error of each client that ran during it, because a client can notice an error late. */
    synchronized void clientFailed(String error, long startNanos) {
        if (isRestarting || startNanos - calmSinceNanos < 0) {
            errorsInRestarts++;
        } else {
            otherErrors++;
            describe("error without a restart: " + error);
        }
    }

    private void describe(String problem) {
        if (descriptions.size() < MAX_DESCRIPTIONS) {
            descriptions.add(problem);
        }
    }

    /** {@return the first errors and elections that no restart explains} */
    synchronized List<String> problems() {
        return List.copyOf(descriptions);
    }

    synchronized DisturbanceCount errors() {
        return new DisturbanceCount(errorsInRestarts, otherErrors);
    }

    synchronized DisturbanceCount elections() {
        return new DisturbanceCount(electionsInRestarts, otherElections);
    }
}
