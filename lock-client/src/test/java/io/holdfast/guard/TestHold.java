package io.holdfast.guard;

/** A lock that a test can lose. */
final class TestHold implements FencingHold {
    private final long token;
    private boolean isLost;

    /** What {@link #check} throws. */
    static final class Lost extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    TestHold(long token) {
        this.token = token;
    }

    TestHold lose() {
        isLost = true;
        return this;
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public void check() {
        if (isLost) {
            throw new Lost();
        }
    }
}
