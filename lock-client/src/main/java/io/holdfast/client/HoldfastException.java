package io.holdfast.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Why a call failed, and whether the request may have had an effect. */
public abstract sealed class HoldfastException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private HoldfastException(String message) {
        super(message);
    }

    /** {@return whether the request may have had an effect} */
    public boolean mayHaveTakenEffect() {
        // No subclass may override this. On JDK 25.0.3, a virtual thread that was parked while the first override was
        // loaded still runs the inlined method of this class in its catch block.
        return this instanceof ClientClosed
                || this instanceof ServerFault
                || (this instanceof Unavailable unavailable && unavailable.outcomeUnknown)
                || (this instanceof Denied denied && denied.outcomeUnknown)
                || (this instanceof LimitReached limit && limit.outcomeUnknown)
                || (this instanceof TooLate late && !late.sentOnce);
    }

    /** A value is outside its limits. The request had no effect, and a retry does not help. */
    public static final class InvalidArgument extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final String field;

        /**
         * Creates it.
         *
         * @param field the name of the field
         * @param message names the field, its value and the limit
         */
        public InvalidArgument(String field, String message) {
            super(message);
            this.field = field;
        }

        /** {@return the name of the field in the protocol} */
        public String field() {
            return field;
        }
    }

    /** A lock is not available. The caller holds nothing, and does not wait in the queue. */
    public static final class NotAcquired extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final transient Acquisition.NotGranted why;

        /**
         * Creates it.
         *
         * @param name the lock, or several locks
         * @param why the reason and the present holder
         */
        public NotAcquired(String name, Acquisition.NotGranted why) {
            super(name + " was not granted: " + why.reason()
                    + why.holder().map(it -> ", locked by " + it.description()).orElse("") + describe(why.cycle()));
            this.why = why;
        }

        NotAcquired(String message, Acquisition.Reason reason) {
            super(message);
            this.why = new Acquisition.NotGranted(reason, Optional.empty());
        }

        private static String describe(List<WaitEdge> cycle) {
            return cycle.isEmpty()
                    ? ""
                    : cycle.stream()
                            .map(WaitEdge::name)
                            .collect(Collectors.joining(
                                    ", ",
                                    "; the holders of ",
                                    " wait for each other. Release your locks or roll back, and try again"));
        }

        /** {@return the reason and the present holder} */
        public Acquisition.NotGranted why() {
            return why;
        }
    }

    /**
     * A lock was lost, and another client may hold it now. Writes to resources that do not check the token may have
     * come too late.
     */
    public static final class LeaseLost extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final String name;
        private final long token;
        private final Loss reason;

        /**
         * Creates it.
         *
         * @param name the lock, or the first of several
         * @param token the token of the lost hold
         * @param reason the reason
         * @param message the reason in words
         */
        public LeaseLost(String name, long token, Loss reason, String message) {
            super(name + " is lost (token " + token + "): " + message);
            this.name = name;
            this.token = token;
            this.reason = reason;
        }

        /** Creates a copy to throw, because try-with-resources fails if its block and close throw the same object. */
        LeaseLost(LeaseLost original) {
            super(String.valueOf(original.getMessage()));
            this.name = original.name;
            this.token = original.token;
            this.reason = original.reason;
        }

        /** {@return the name of the lock, or of the first of several} */
        public String name() {
            return name;
        }

        /** {@return the token of the lost hold} */
        public long token() {
            return token;
        }

        /** {@return how the lock was lost} */
        public Loss reason() {
            return reason;
        }
    }

    /**
     * No leader answered in time, or the call has waited for its whole time limit behind other calls of this client.
     */
    public static final class Unavailable extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final boolean outcomeUnknown;

        /**
         * Creates it.
         *
         * @param outcomeUnknown whether the request may have had an effect
         * @param message what was tried
         */
        public Unavailable(boolean outcomeUnknown, String message) {
            super(message);
            this.outcomeUnknown = outcomeUnknown;
        }
    }

    /**
     * The access token is missing or invalid ({@link ClientBuilder#accessToken}), or its principal lacks a permission.
     * A retry does not help. The request had no effect, unless {@link #mayHaveTakenEffect} is true.
     */
    public static final class Denied extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final boolean outcomeUnknown;

        /**
         * Creates it.
         *
         * @param message the reason in words
         */
        public Denied(String message) {
            this(false, message);
        }

        /**
         * Creates it for a request that may have been sent before.
         *
         * @param outcomeUnknown whether an earlier attempt got no response, and may have taken effect
         * @param message the reason in words
         */
        public Denied(boolean outcomeUnknown, String message) {
            super(message);
            this.outcomeUnknown = outcomeUnknown;
        }
    }

    /** The client was closed before or during this call. If the call waited for a lock, it has given up. */
    public static final class ClientClosed extends HoldfastException {
        private static final long serialVersionUID = 1L;

        /** Creates it. */
        public ClientClosed() {
            super("the client is closed");
        }
    }

    /** The session expired, was closed, or was never opened. The request had no effect. */
    public static final class NoSuchSession extends HoldfastException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates it.
         *
         * @param message the reason in words
         */
        public NoSuchSession(String message) {
            super(message);
        }
    }

    /**
     * A limit of the cluster is reached; try again later. The request had no effect, unless {@link #mayHaveTakenEffect}
     * is true.
     */
    public static final class LimitReached extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final boolean outcomeUnknown;

        /**
         * Creates it.
         *
         * @param message names the limit
         */
        public LimitReached(String message) {
            this(false, message);
        }

        /**
         * Creates it for a request that may have been sent before.
         *
         * @param outcomeUnknown whether an earlier attempt got no response, and may have taken effect
         * @param message names the limit
         */
        public LimitReached(boolean outcomeUnknown, String message) {
            super(message);
            this.outcomeUnknown = outcomeUnknown;
        }
    }

    /**
     * The feature level of the cluster is too low for this request, because a member runs an older version or the
     * cluster has just started. The request had no effect. Try again when all members run the new version; then the
     * level rises by itself.
     */
    public static final class FeatureLevelTooLow extends HoldfastException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates it.
         *
         * @param message names the required and the present level
         */
        public FeatureLevelTooLow(String message) {
            super(message);
        }
    }

    /**
     * The request is too old: the cluster no longer knows whether an earlier attempt had an effect. This attempt had
     * none.
     */
    public static final class TooLate extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final boolean sentOnce;

        /**
         * Creates it.
         *
         * @param sentOnce whether there was no earlier attempt
         * @param message the reason in words
         */
        public TooLate(boolean sentOnce, String message) {
            super(message);
            this.sentOnce = sentOnce;
        }
    }

    /** A node refused an operation of an administrator. The request had no effect. */
    public static final class OperationRefused extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final String reason;

        /**
         * Creates it.
         *
         * @param reason a name of ErrorReason in the protocol
         * @param message the reason in words
         */
        public OperationRefused(String reason, String message) {
            super(message);
            this.reason = reason;
        }

        /**
         * {@return NO_SUCH_MEMBER, ALREADY_MEMBER, CHANGE_UNDER_WAY, MEMBER_NOT_READY, LAST_MEMBER or DISK_UNUSABLE}
         */
        public String reason() {
            return reason;
        }
    }

    /** A node failed because of a bug. The request may have had an effect. */
    public static final class ServerFault extends HoldfastException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates it.
         *
         * @param message what to report
         */
        public ServerFault(String message) {
            super(message);
        }
    }

    /** The requested events are no longer available at any node. */
    public static final class TooOld extends HoldfastException {
        private static final long serialVersionUID = 1L;
        private final long firstIndex;
        private final boolean isRestore;

        /**
         * Creates it.
         *
         * @param firstIndex all events since this log index are available
         * @param message the reason in words
         */
        public TooOld(long firstIndex, String message) {
            this(firstIndex, message, false);
        }

        TooOld(long firstIndex, String message, boolean isRestore) {
            super(message);
            this.firstIndex = firstIndex;
            this.isRestore = isRestore;
        }

        /**
         * {@return whether the cluster was restored or replaced during the watch, so that earlier events may be undone}
         */
        public boolean isRestore() {
            return isRestore;
        }

        /** {@return the log index from which a watch can start; all events since then are available} */
        public long firstIndex() {
            return firstIndex;
        }
    }
}
