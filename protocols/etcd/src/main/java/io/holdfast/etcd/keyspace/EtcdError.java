package io.holdfast.etcd.keyspace;

import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.v1.EtcdReply;

/**
 * An error for an etcd client. The constants have the exact texts of etcd, because clients compare them. The texts of
 * errors that etcd does not have start with {@code holdfast:}.
 *
 * @param code the gRPC status
 * @param text the message
 */
public record EtcdError(EtcdCode code, String text) {
    public static final EtcdError EMPTY_KEY = invalid("key is not provided");
    public static final EtcdError KEY_NOT_FOUND = invalid("key not found");
    public static final EtcdError VALUE_PROVIDED = invalid("value is provided");
    public static final EtcdError LEASE_PROVIDED = invalid("lease is provided");
    public static final EtcdError INVALID_SORT = invalid("invalid sort option");
    public static final EtcdError DUPLICATE_KEY = invalid("duplicate key given in txn request");
    public static final EtcdError TOO_MANY_OPERATIONS = invalid("too many operations in txn request");
    public static final EtcdError TOO_LARGE = invalid("request is too large");
    public static final EtcdError NO_USER = invalid("user name is empty");
    public static final EtcdError WRONG_PASSWORD = invalid("authentication failed, invalid user ID or password");
    public static final EtcdError INVALID_TOKEN = etcd(EtcdCode.UNAUTHENTICATED, "invalid auth token");
    public static final EtcdError DENIED = etcd(EtcdCode.PERMISSION_DENIED, "permission denied");
    public static final EtcdError NO_AUTHENTICATION =
            etcd(EtcdCode.FAILED_PRECONDITION, "authentication is not enabled");
    public static final EtcdError LEASE_NOT_FOUND = etcd(EtcdCode.NOT_FOUND, "requested lease not found");

    /** Is in the message of the error for a put that no gate can make wait. */
    public static final String NO_GATE = "the put was refused, because a key with a lease is a lock";

    public static final EtcdError LEASE_EXISTS = etcd(EtcdCode.FAILED_PRECONDITION, "lease already exists");
    public static final EtcdError TTL_TOO_LARGE = etcd(EtcdCode.OUT_OF_RANGE, "too large lease TTL");
    public static final EtcdError COMPACTED = etcd(EtcdCode.OUT_OF_RANGE, "mvcc: required revision has been compacted");
    public static final EtcdError FUTURE_REVISION =
            etcd(EtcdCode.OUT_OF_RANGE, "mvcc: required revision is a future revision");
    public static final EtcdError NO_SPACE = etcd(EtcdCode.RESOURCE_EXHAUSTED, "mvcc: database space exceeded");
    public static final EtcdError TOO_MANY_REQUESTS = etcd(EtcdCode.RESOURCE_EXHAUSTED, "too many requests");
    public static final EtcdError NO_LEADER = etcd(EtcdCode.UNAVAILABLE, "no leader");
    public static final EtcdError TIMED_OUT = etcd(EtcdCode.UNAVAILABLE, "request timed out");
    public static final EtcdError SESSION_EXPIRED = new EtcdError(EtcdCode.UNKNOWN, "mutex: session is expired");
    public static final EtcdError NOBODY_ELECTED = new EtcdError(EtcdCode.UNKNOWN, "election: no leader");
    public static final EtcdError NOT_ELECTED = new EtcdError(EtcdCode.UNKNOWN, "election: not leader");
    public static final EtcdError NO_LEADER_KEY = new EtcdError(EtcdCode.UNKNOWN, "\"leader\" field must be provided");

    /** Libraries treat its code as in {@link #NO_LEADER}. */
    public static final EtcdError OVERLOADED =
            own(EtcdCode.UNAVAILABLE, "requests under way fill the memory of this node; try again later");

    /** The reply to a query that would change the state. The port then submits it as a command. */
    public static final EtcdError NEEDS_ENTRY = own(EtcdCode.INTERNAL, "the request needs a log entry");

    private static EtcdError invalid(String text) {
        return etcd(EtcdCode.INVALID_ARGUMENT, text);
    }

    private static EtcdError etcd(EtcdCode code, String text) {
        return new EtcdError(code, "etcdserver: " + text);
    }

    /** {@return an error that etcd does not have} */
    public static EtcdError own(EtcdCode code, String text) {
        return new EtcdError(code, "holdfast: " + text);
    }

    static EtcdError limitReached(String limit) {
        return own(EtcdCode.RESOURCE_EXHAUSTED, "limit reached: " + limit + "; nothing was changed");
    }

    /** {@return the encoded reply of the keyspace with this error} */
    public Bytes toReply() {
        return Bytes.of(EtcdReply.newBuilder()
                .setCode(code.number())
                .setError(text)
                .build()
                .toByteArray());
    }

    /** {@return an exception that ends a request with this error} */
    public Thrown exception() {
        return new Thrown(this);
    }

    /** Ends a request. Has no stack trace, because it becomes a reply. */
    public static final class Thrown extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final EtcdCode code;

        private Thrown(EtcdError error) {
            super(error.text, null, false, false);
            this.code = error.code;
        }

        public EtcdError error() {
            return new EtcdError(code, String.valueOf(getMessage()));
        }
    }
}
