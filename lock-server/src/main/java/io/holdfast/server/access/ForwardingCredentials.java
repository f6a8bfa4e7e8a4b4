package io.holdfast.server.access;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Optional;

/**
 * Makes the credentials with which this node calls another one, for itself or for a client. Thread safe.
 *
 * <p>The node that receives a request checks its permissions. It forwards the request to the leader together with the
 * name of the principal, which the leader checks again. It also names the revision of the permissions that it has used.
 * If the leader has newer ones, the node waits for them and checks the request again, so that forwarding never adds a
 * right.
 */
public final class ForwardingCredentials {
    /** Is not set for the node's own calls. */
    private static final CallOptions.Key<Forwarding> FORWARDING = CallOptions.Key.create("holdfast-forwarding");

    private record Forwarding(Caller caller, long revision) {}

    private final AccessControl access;

    ForwardingCredentials(AccessControl access) {
        this.access = access;
    }

    /**
     * Confirms that a request may run now.
     *
     * @return the options for a call that forwards it
     * @throws RuntimeException an error of the API, if the request must not run now
     */
    public CallOptions confirm(RequestProperties request) {
        // Read first: if the permissions change during the check, the leader sees the older revision.
        long revision = access.stored().revision();
        Authorization authorization = request.authorization();
        if (authorization == null && !access.knowsPermissions()) {
            throw AccessControl.notKnown();
        }
        Caller caller = authorization == null
                ? access.withoutCredentials().orElseThrow(AccessControl::noCredentials)
                : authorization.confirm();
        return CallOptions.DEFAULT.withOption(FORWARDING, new Forwarding(caller, revision));
    }

    /** {@return a value that is equal for two calls to which {@link #nodeCredentials} adds the same headers} */
    public Object credentialsOf(CallOptions options) {
        return List.of(
                Optional.ofNullable(options.getOption(FORWARDING)),
                access.ownToken(),
                access.stored().nodeSecret());
    }

    /** {@return an interceptor that proves to other nodes that a call comes from a node} */
    public ClientInterceptor nodeCredentials() {
        return new ClientInterceptor() {
            @Override
            public <Q, A> ClientCall<Q, A> interceptCall(
                    MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
                Forwarding forwarding = options.getOption(FORWARDING);
                String principal = forwarding == null ? "" : forwarding.caller().principal();
                // The token of this node would give a principal all rights at a node that does not know the secret.
                Metadata headers = access.ownToken()
                        .filter(_ -> principal.isEmpty())
                        .map(AccessControl::headers)
                        .orElseGet(Metadata::new);
                if (forwarding != null) {
                    headers.put(AccessControl.REVISION, Long.toString(forwarding.revision()));
                }
                String secret = access.stored().nodeSecret();
                if (!secret.isEmpty()) {
                    headers.put(AccessControl.NODE_SECRET, secret);
                    if (!principal.isEmpty()) {
                        headers.put(AccessControl.PRINCIPAL, principal);
                    }
                }
                return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
            }
        };
    }
}
