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
 * Creates the credentials with which this node calls another node, for itself or for a client. Thread safe.
 *
 * <p>The node that receives a client's request checks the client's permissions. It then forwards the request to the
 * leader with the name of the principal, and with the revision of the permissions that it has used. The leader checks
 * the principal again. If the leader has a newer revision, the forwarding node waits for that revision and checks the
 * request again. A client therefore never gains a permission by sending its request through another node.
 */
public final class ForwardingCredentials {
    /** The call option that names the client of a forwarded request. The node's own calls do not have it. */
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
        // Read the revision before the check. If the permissions change during the check, the leader then receives the
        // older revision, and the request is checked again.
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
                // Do not send this node's token with the request of a principal. A node that does not know the node
                // secret would use the token instead, and would run the request with all permissions.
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
