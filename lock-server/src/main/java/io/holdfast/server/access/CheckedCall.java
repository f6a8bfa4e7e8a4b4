package io.holdfast.server.access;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ErrorReason;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A call whose caller is known. Checks each request, and hides the ids of other clients in the responses.
 *
 * <p>This object guards its fields and the responses, because {@link #recheck} can end a call at any time.
 */
final class CheckedCall<Q, A> extends SimpleForwardingServerCall<Q, A> implements Authorization {
    private final AccessControl access;
    private final Metadata headers;
    private final MethodPermissions.Rule rule;
    private final boolean hasProviderToken;
    private Caller caller;
    private AccessPolicy confirmedBy;
    private @Nullable Object request;
    private ServerCall.@Nullable Listener<Q> handler;
    private boolean isClosed;
    private boolean isRecorded;
    private boolean hasClientLeft;

    /** Why a message was held back. No later one is sent, and {@link #recheck} ends the call. */
    private @Nullable RuntimeException withdrawal;

    CheckedCall(ServerCall<Q, A> call, AccessControl access, Metadata headers, Caller caller, AccessPolicy policy) {
        super(call);
        this.access = access;
        this.headers = headers;
        this.hasProviderToken = AccessControl.hasProviderToken(headers);
        this.caller = caller;
        this.confirmedBy = policy;
        this.rule = MethodPermissions.of(call.getMethodDescriptor());
    }

    synchronized void start(ServerCall.Listener<Q> started) {
        handler = started;
    }

    /**
     * Checks a request before it is handled.
     *
     * @throws StatusRuntimeException if the caller does not have the permission
     */
    synchronized void check(Q message) {
        // The client decides how long after the headers a request arrives. Its token may have been removed meanwhile.
        boolean canBeOutdated = request != null || canHaveLostPermission(access.policy());
        request = message;
        try {
            if (canBeOutdated) {
                caller = identifyAgain();
            }
            rule.require(caller, message);
            if (rule.permission() == AccessRule.Permission.BACKUP) {
                access.requireSafeBackup(caller);
            }
        } catch (RuntimeException e) {
            StatusRuntimeException denied =
                    StatusMapper.of(e, getMethodDescriptor().getFullMethodName());
            if (StatusMapper.reason(denied).orElse(ErrorReason.ACCESS_DENIED) != ErrorReason.NO_LEADER) {
                record(denied.getStatus(), ErrorReason.ACCESS_DENIED);
            }
            throw denied;
        }
    }

    @Override
    public synchronized Caller confirm() {
        AccessPolicy now = access.policy();
        if (request != null && canHaveLostPermission(now)) {
            caller = identifyAgain();
            rule.require(caller, request);
            confirmedBy = now;
        }
        return caller;
    }

    /**
     * Returns whether the caller must be checked again. That is the case after a change of the policy. It is always the
     * case for a token of an OpenID provider or from {@code access.tokens}, because such a token can expire or be
     * deleted from the file while the policy stays the same.
     */
    private boolean canHaveLostPermission(AccessPolicy now) {
        return now != confirmedBy || hasProviderToken || caller.equals(Caller.OPERATOR);
    }

    /** Reports that the client has cancelled the call or disconnected. Its request can still take effect. */
    synchronized void clientLeft() {
        if (rule.isAudited() && request != null && !isRecorded) {
            record(
                    Status.CANCELLED.withDescription("the client left before the answer; the request can take effect"),
                    ErrorReason.OUTCOME_UNKNOWN);
            hasClientLeft = true;
        }
    }

    private void record(Status status, ErrorReason reason) {
        if (!hasClientLeft) {
            isRecorded = true;
            access.audit().record(caller, getAttributes(), getMethodDescriptor(), request, status, reason);
        }
    }

    private Caller identifyAgain() {
        try {
            return access.identify(headers, getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
        } catch (RuntimeException e) {
            throw StatusMapper.of(
                    PrincipalLogins.duringCall(e), getMethodDescriptor().getFullMethodName());
        }
    }

    /** Ends the call if its caller has lost the permission meanwhile. */
    void recheck() {
        ServerCall.Listener<Q> started;
        synchronized (this) {
            if (isClosed || request == null) {
                return;
            }
            try {
                if (withdrawal != null) {
                    throw withdrawal;
                }
                caller = identifyAgain();
                rule.require(caller, request);
                return;
            } catch (RuntimeException e) {
                StatusRuntimeException denied =
                        StatusMapper.of(e, getMethodDescriptor().getFullMethodName());
                close(denied.getStatus(), Objects.requireNonNullElseGet(denied.getTrailers(), Metadata::new));
                started = handler;
            }
        }
        if (started != null) {
            started.onCancel();
        }
    }

    @Override
    public synchronized void sendMessage(A response) {
        // The node that has received the request from its client checks it.
        if (!isClosed && !caller.isForwarded() && request != null && canHaveWaited(request)) {
            closeIfDenied(request);
        }
        if (!isClosed && (getMethodDescriptor().getType() == MethodType.UNARY || isStillPermitted())) {
            super.sendMessage(
                    caller.isForwarded() || caller.isAdministrator() ? response : OwnerPrivacy.hide(response, request));
        }
    }

    private static boolean canHaveWaited(Object request) {
        return (request instanceof AcquireRequest one && one.getWaitMs() != 0)
                || (request instanceof AcquireAllRequest all && all.getWaitMs() != 0);
    }

    /** Ends a call whose caller has lost the permission while it waited. A grant then expires with its lease. */
    private void closeIfDenied(Object waited) {
        try {
            if (canHaveLostPermission(access.policy())) {
                rule.require(identifyAgain(), waited);
            }
        } catch (RuntimeException e) {
            StatusRuntimeException error =
                    StatusMapper.of(e, getMethodDescriptor().getFullMethodName());
            // With a token of an OpenID provider, any error closes the call. The expiry of such a token is not reported
            // as ACCESS_DENIED, but as an error that the client retries with its next token.
            if (hasProviderToken || StatusMapper.reason(error).equals(Optional.of(ErrorReason.ACCESS_DENIED))) {
                close(error.getStatus(), Objects.requireNonNullElseGet(error.getTrailers(), Metadata::new));
            }
        }
    }

    /** The timer for {@link #recheck} can come after newer events, for example after a pause of this process. */
    private boolean isStillPermitted() {
        try {
            var unused = confirm();
        } catch (RuntimeException e) {
            withdrawal = e;
        }
        return withdrawal == null;
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (isClosed) {
            return;
        }
        isClosed = true;
        access.streams().ended(this);
        ErrorReason reason = status.isOk()
                ? ErrorReason.ERROR_REASON_UNSPECIFIED
                : StatusMapper.reason(status.asRuntimeException(trailers)).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
        if (rule.isAudited() || reason == ErrorReason.ACCESS_DENIED) {
            record(status, reason);
        }
        super.close(status, trailers);
    }
}
