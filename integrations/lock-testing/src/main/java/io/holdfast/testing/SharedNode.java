package io.holdfast.testing;

import org.jspecify.annotations.Nullable;

/** The node of {@link RealHoldfastExtension}. It is static, because Spring has no access to the store of JUnit. */
final class SharedNode {
    private static @Nullable RealHoldfast running;

    private SharedNode() {}

    static synchronized RealHoldfast get() {
        if (running == null) {
            running = RealHoldfast.start();
        }
        return running;
    }

    static synchronized void stop() {
        if (running != null) {
            running.close();
            running = null;
        }
    }
}
