package io.holdfast.client.spi;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The connections of a client to nodes. Thread safe. */
public interface Endpoints extends AutoCloseable {
    /** The header with the id of the cluster that a call is for. */
    Metadata.Key<String> CLUSTER_ID = Metadata.Key.of("holdfast-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Returns the connection to a node. It is opened when it is first used.
     *
     * @param endpoint host:port
     * @return the connection
     */
    Channel to(String endpoint);

    /**
     * Sends a request to a node and waits for the response.
     *
     * @param <Q> type of the request
     * @param <R> type of the response
     * @param endpoint host:port
     * @param method the method, which has one request and one response
     * @param request the request
     * @param limit how long to wait
     * @return the response
     * @throws io.grpc.StatusRuntimeException if the response is an error, there is none in time, or the thread is
     *     interrupted; then it stays marked as interrupted
     */
    default <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration limit) {
        return ClientCalls.blockingUnaryCall(
                to(endpoint),
                method,
                CallOptions.DEFAULT.withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS),
                request);
    }

    /**
     * Sets the cluster that all later calls are for. They send its id as the header {@link #CLUSTER_ID}, so that the
     * nodes of other clusters refuse them.
     *
     * @param clusterId the id of the cluster, not empty
     */
    default void useCluster(String clusterId) {}

    /**
     * Reports that a node did not answer a request in time. If nothing else has arrived from it since then, its
     * connection may be dead, and the next call should use a new one.
     *
     * @param endpoint host:port
     * @param waitedNanos how long ago the request was sent, in ns
     */
    default void noAnswer(String endpoint, long waitedNanos) {}

    /**
     * Announces an endpoint that calls can need later, so that they will not wait for a name server. Does not block.
     *
     * @param endpoint host:port
     */
    default void prepare(String endpoint) {}

    /**
     * Lets the next call use a new connection, because the present one may be dead. Its open calls continue.
     *
     * @param endpoint host:port
     * @param isShared whether a new connection can lead to another node, as at a load balancer. If false, the present
     *     connection is kept if it has just received data or is still being opened
     */
    default void reconnect(String endpoint, boolean isShared) {}

    /**
     * Tells whether calls may go to an endpoint that a node has announced.
     *
     * @param endpoint host:port
     * @return false if that would reveal the access token
     */
    default boolean mayUse(String endpoint) {
        return true;
    }

    /**
     * Counts the known IP addresses of an endpoint's host. If there are several, the methods that take an endpoint also
     * receive {@code host:port#1} for the second one, and so on. Does not block.
     *
     * @param endpoint host:port
     * @return their number; 0 or 1 if there is no choice
     */
    default int addressCount(String endpoint) {
        return 1;
    }

    /**
     * Tells whether calls to an endpoint still wait for a name server.
     *
     * @param endpoint host:port
     * @return whether they do
     */
    default boolean awaitsName(String endpoint) {
        return false;
    }

    /** {@return the shortest time in which a node has responded, in ns; 0 if that is not known} */
    default long roundTripNanos() {
        return 0;
    }

    /**
     * Finds out what is at an endpoint that does not use gRPC. Can block for some seconds.
     *
     * @param endpoint host:port
     * @return what is wrong and which address to use instead; empty if that is unknown
     */
    default Optional<String> diagnose(String endpoint) {
        return Optional.empty();
    }

    /**
     * A difference between the TLS settings of a node and those of this client.
     *
     * @param kind its name in capitals, as in the status of a cluster
     * @param message what is wrong, and what to set
     */
    record TlsMismatch(String kind, String message) {}

    /**
     * Finds out whether a node closes connections because of TLS. Can block for some seconds.
     *
     * @param endpoint host:port
     * @return the difference; empty if none was found
     */
    default Optional<TlsMismatch> diagnoseTls(String endpoint) {
        return Optional.empty();
    }

    @Override
    void close();

    /** {@return whether no request leaves this process, so that there is nothing to encrypt} */
    default boolean isInProcess() {
        return false;
    }
}
