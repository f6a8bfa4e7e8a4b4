package io.holdfast.client.internal.admin;

import com.google.common.base.Throwables;
import com.google.common.net.HostAndPort;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.NodeTrouble;
import io.holdfast.client.internal.protocol.CallFailure;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Explains in words why a node did not answer. */
final class UnreachableNode {
    /** The kind of trouble if a node did not answer in time. */
    static final String NO_ANSWER = "NO_ANSWER";

    private UnreachableNode() {}

    /** Explains a failed call that took some time. */
    static NodeTrouble trouble(String endpoint, StatusRuntimeException failure, Duration waited) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            Optional<NodeTrouble> known = known(endpoint, cause);
            if (known.isPresent()) {
                return known.get();
            }
        }
        CallFailure answer = CallFailure.of(failure);
        if (answer.isDenied()) {
            return new NodeTrouble("ACCESS_DENIED", "access denied: " + answer.message());
        }
        if (failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return new NodeTrouble(
                    NO_ANSWER,
                    "no answer within " + Math.max(1, Math.round(waited.toMillis() / 1_000.0))
                            + " s: the node is busy, frozen or unreachable");
        }
        return new NodeTrouble("UNREACHABLE", "no answer: " + answer.message());
    }

    /** Explains a member that this client knows only by an address for other machines. */
    static NodeTrouble otherAddress(String announced) {
        return new NodeTrouble(
                "OTHER_ADDRESS",
                "its state is not known: the members use addresses such as " + announced
                        + ", which this client does not reach. Give the client an endpoint of each node");
    }

    private static Optional<NodeTrouble> known(String endpoint, Throwable cause) {
        String host = HostAndPort.fromString(endpoint).getHost();
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof UnknownHostException) {
            return trouble("UNKNOWN_HOST", "the host name " + host + " cannot be resolved");
        }
        if (cause instanceof NoRouteToHostException) {
            return trouble("NO_ROUTE", "there is no route to " + host);
        }
        if (cause instanceof ConnectException) {
            // Only a refusal shows that the node is down.
            boolean isLate = message.contains("no connection within") || message.contains("timed out");
            return trouble(
                    isLate ? NO_ANSWER : "CONNECTION_REFUSED",
                    message.contains("refused")
                            ? "connection refused: no node listens on " + endpoint
                            : "no connection to " + endpoint + ": " + message);
        }
        if (cause instanceof SSLPeerUnverifiedException) {
            return trouble("CERTIFICATE_NOT_TRUSTED", "its certificate is not for " + host + ": " + message);
        }
        // An exception of the socket inside one of TLS says nothing about certificates.
        return cause instanceof SSLException && !(Throwables.getRootCause(cause) instanceof SocketException)
                ? tls(String.valueOf(Throwables.getRootCause(cause).getMessage()))
                : Optional.empty();
    }

    private static Optional<NodeTrouble> tls(String message) {
        if (message.contains("unrecognized SSL message")) {
            return trouble("NOT_ENCRYPTED", "its port is not encrypted, but this client uses TLS");
        }
        return message.contains("certificate_required") || message.contains("bad_certificate")
                ? trouble(
                        "CERTIFICATE_REQUIRED",
                        "it refuses this client's certificate, or asks for one: " + message
                                + "; check --tls-certificate and --tls-key")
                : trouble("CERTIFICATE_NOT_TRUSTED", CallFailure.untrustedCertificate(message));
    }

    private static Optional<NodeTrouble> trouble(String kind, String message) {
        return Optional.of(new NodeTrouble(kind, message));
    }
}
