package io.holdfast.core;

/**
 * One step of a random history. Each type interprets the numbers in its own way, so all combinations are valid and
 * shrinking works.
 *
 * @param kind the type of the step
 * @param who the owner, 0 to 4: three one-shot owners, two sessions
 * @param name the lock, 0 to 2
 * @param a first choice, 0 to 11
 * @param b second choice, 0 to 11
 * @param c third choice, 0 to 11
 * @param joined whether the command is in the same entry as the next one
 */
record HistoryStep(Kind kind, int who, int name, int a, int b, int c, boolean joined) {
    enum Kind {
        ACQUIRE,
        ASK_AGAIN,
        GIVE_UP,
        RELEASE,
        CONVERT,
        PROCLAIM,
        HAND_OFF,
        REVOKE,
        ACQUIRE_ALL,
        RELEASE_ALL,
        RENEW,
        OPEN,
        CLOSE,
        RAISE,
        LIMIT,
        RESEND,
        PASS,
        TICK
    }
}
