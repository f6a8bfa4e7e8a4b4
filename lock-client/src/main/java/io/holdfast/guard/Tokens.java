package io.holdfast.guard;

/** Checks fencing tokens. */
final class Tokens {
    private Tokens() {}

    /** {@return the token of a lock that is held and exclusive} */
    static long of(FencingHold hold) {
        hold.check();
        if (!hold.isExclusive()) {
            throw new IllegalArgumentException(
                    "nothing was written: a guard needs an exclusive lock, because the holders"
                            + " of a shared lock or a semaphore would refuse each other's tokens");
        }
        return requireToken(hold.token());
    }

    /** Refuses 0, which is the value of a variable that was never set, and negative numbers. */
    static long requireToken(long token) {
        if (token < 1) {
            throw new IllegalArgumentException("token is " + token + "; a fencing token is 1 or greater");
        }
        return token;
    }
}
