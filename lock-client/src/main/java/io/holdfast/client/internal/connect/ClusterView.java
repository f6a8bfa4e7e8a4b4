package io.holdfast.client.internal.connect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GetNodeStatusResponse;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client knows about its cluster: which one it is, its addresses, its leader and its lease time. It learns them
 * from responses, which {@link NodeSearch} requests if no other call does. Thread safe.
 *
 * <p>This object's monitor guards each change of the cluster. Each request reads some of the fields, so they are
 * volatile and need no lock.
 */
public final class ClusterView {
    // Applications configure this logger by its name.
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** A new request needs a lease time that is not older than this. */
    private static final long LEASE_TIME_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final AddressList addresses;
    private final Endpoints connections;
    private final ClientClock clock;
    private final NodeFailures failures;
    private final boolean isIdentityRequired;

    private volatile KnownCluster known;
    private volatile String leaderId = "";

    // Each response changes it, also that to a renewal, so it has no lock.
    private final AtomicReference<SeenLeaseTime> leaseTime = new AtomicReference<>(new SeenLeaseTime(0, 0, false));

    private volatile Runnable onReplaced = () -> {};
    private volatile long replacedAtIndex;

    private record SeenLeaseTime(long nanos, long seenAt, boolean isKnown) {}

    ClusterView(
            AddressList addresses, String identity, NodeFailures failures, Endpoints connections, ClientClock clock) {
        this.addresses = addresses;
        this.known = new KnownCluster("", identity, 0);
        this.isIdentityRequired = !identity.isEmpty();
        this.failures = failures;
        this.connections = connections;
        this.clock = clock;
    }

    public AddressList addresses() {
        return addresses;
    }

    /** {@return each node that has failed since the last answer, with its problem; empty if there is none} */
    public String failures() {
        return failures.describe();
    }

    /** {@return the id of the cluster that the client uses; empty until a node has reported one} */
    public String clusterId() {
        return known.id();
    }

    KnownCluster known() {
        return known;
    }

    /** {@return the id of the leader, as the last response has named it; empty if none has} */
    String leaderId() {
        return leaderId;
    }

    /** {@return the applied index of the present cluster when the client changed to it} */
    public long replacedAtIndex() {
        return replacedAtIndex;
    }

    /** Sets what happens after the client has changed to a higher epoch. */
    public void onClusterReplaced(Runnable action) {
        onReplaced = action;
    }

    boolean hasRecentLeaseTime() {
        SeenLeaseTime last = leaseTime.get();
        return last.isKnown && clock.nanoTime() - last.seenAt <= LEASE_TIME_MAX_AGE_NANOS;
    }

    /**
     * Makes the next call of {@link Router#leaseTime} ask a node, and take its response even if that is an earlier
     * time.
     */
    public void forgetLeaseTime() {
        leaseTime.updateAndGet(last -> new SeenLeaseTime(last.nanos, last.seenAt, false));
    }

    /** Some nodes are behind others, so the greatest lease time is the right one. */
    private void learnLeaseTime(long seen) {
        long now = clock.nanoTime();
        leaseTime.updateAndGet(last -> new SeenLeaseTime(last.isKnown ? Math.max(last.nanos, seen) : seen, now, true));
    }

    /** {@return the latest lease time that a node has reported, in ns} */
    long leaseTime() {
        return leaseTime.get().nanos;
    }

    /** {@return why a response with this header does not count; empty if it is from the client's cluster} */
    public Optional<String> objection(AnswerHeader header) {
        return known.objection(header.getClusterId());
    }

    /** Records the id of the leader and the lease time from a response of the leader. */
    public void learn(AnswerHeader header) {
        if (objection(header).isEmpty()) {
            if (known.id().isEmpty()) {
                adoptIfFirst(header.getClusterId(), 0); // a new cluster had no id at the first contact
            }
            learnLeaseTime(header.getLeaseTime());
            leaderId = header.getNodeId();
        }
    }

    /**
     * Learns from the status of a node.
     *
     * @throws StatusRuntimeException if the node belongs to another cluster or epoch
     */
    synchronized void learn(String address, GetNodeStatusResponse status) {
        Optional<String> objection = known.objection(status.getClusterId());
        if (objection.isPresent()) {
            throw Status.UNAVAILABLE.withDescription(objection.get()).asRuntimeException();
        }
        addresses.learn(address, status);
        if (status.getServing()) {
            adoptIfFirst(status.getClusterId(), status.getEpoch());
            if (status.getEpoch() > known.epoch()) {
                // The client learns the epoch here, because only a status contains it. Nodes of version 0.8.0 do not
                // report it.
                known = KnownCluster.of(known.id(), status.getEpoch());
            }
            learnLeaseTime(status.getLeaseTime());
            leaderId = status.getLeaderId();
        }
    }

    private synchronized void adoptIfFirst(String id, long epoch) {
        if (known.id().isEmpty() && !id.isEmpty()) {
            // The connections must know the id before any other thread can see it.
            connections.useCluster(id);
            known = KnownCluster.of(id, epoch);
        }
    }

    /** {@return whether a node that reports this id can be the first contact of the client} */
    boolean isFirstContact(String id) {
        return !isIdentityRequired || !id.isEmpty();
    }

    /**
     * Chooses the cluster at the first contact.
     *
     * @throws HoldfastException.InvalidArgument as {@link KnownCluster#choose}
     */
    void choose(Map<String, GetNodeStatusResponse> answers) {
        KnownCluster chosen = known.choose(answers, isIdentityRequired);
        adoptIfFirst(chosen.id(), chosen.epoch());
        answers.values().stream()
                .filter(it -> it.getClusterId().equals(chosen.id()))
                .forEach(this::changeIfNewer);
    }

    /** Changes to the cluster of a node if it was restored from the client's cluster. */
    void changeIfNewer(GetNodeStatusResponse status) {
        synchronized (this) {
            if (!known.isReplacedBy(status)) {
                return;
            }
            forgetLeaseTime();
            replacedAtIndex = status.getAppliedIndex();
            connections.useCluster(status.getClusterId());
            known = KnownCluster.of(status.getClusterId(), status.getEpoch());
        }
        onReplaced.run();
        NodeFailures.logLater(() -> LOG.warn(
                "The cluster was restored, and has the epoch {}. All locks and sessions of this client are lost",
                status.getEpoch()));
    }
}
