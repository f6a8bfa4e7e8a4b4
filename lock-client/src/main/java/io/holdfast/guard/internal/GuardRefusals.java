package io.holdfast.guard.internal;

/** Tells the observers of clients that a guard has refused a token. The guards know no client. Thread safe. */
public final class GuardRefusals {
    private static volatile Listener listener = (resource, token, newest) -> {};

    private GuardRefusals() {}

    /** Receives each refusal, in the thread of the write. */
    public interface Listener {
        /** Must not throw. */
        void refused(String resource, long token, long newest);
    }

    /** Replaces the listener. */
    public static void reportTo(Listener next) {
        listener = next;
    }

    /** Reports one refusal. */
    public static void report(String resource, long token, long newest) {
        listener.refused(resource, token, newest);
    }
}
