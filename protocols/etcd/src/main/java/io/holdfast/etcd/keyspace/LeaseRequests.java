package io.holdfast.etcd.keyspace;

import io.holdfast.core.model.ReplayLevels;
import io.holdfast.etcd.v1.EmptyResponse;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseLeasesResponse;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.LeaseTimeToLiveRequest;
import io.holdfast.etcd.v1.LeaseTimeToLiveResponse;
import java.util.List;

/** Executes one command of the Lease service. A lease that is due counts as expired, also before it is removed. */
final class LeaseRequests {
    static final long NANOS_PER_SECOND = 1_000_000_000;

    private static final long MIN_TTL_SECONDS = 2;
    private static final long MAX_TTL_SECONDS = 9_000_000_000L;
    private static final int BYTES_PER_ELEMENT = 16;

    private final EtcdRequest request;

    LeaseRequests(EtcdRequest request) {
        this.request = request;
    }

    /**
     * Creates a lease.
     *
     * @param wantedId 0 for the first unused id from {@code random} on
     * @param random is part of the command, because each node must choose the same id
     */
    LeaseResponse grant(long wantedId, long ttlSeconds, long random) {
        // A lease has no name, but takes space. A sender that cannot write any key has no use for one.
        request.sender().requireWriteSomewhere();
        if (ttlSeconds > MAX_TTL_SECONDS) {
            throw EtcdError.TTL_TOO_LARGE.exception();
        }
        if (request.state().lease(wantedId) != null) {
            throw EtcdError.LEASE_EXISTS.exception();
        }
        long id = wantedId != 0 ? wantedId : random;
        while (id == 0 || request.state().lease(id) != null) {
            request.budget().chargeWork(4);
            id = (id + 1) & Long.MAX_VALUE;
        }
        return renew(LeaseRecord.newBuilder()
                .setId(id)
                .setRestores(request.restores())
                .setTtlSeconds(Math.max(MIN_TTL_SECONDS, ttlSeconds))
                .setPrincipal(request.share().principal())
                .setOwner(request.sender().name()));
    }

    /** Renews a lease. The answer for an unknown lease has the TTL 0. */
    LeaseResponse keepAlive(long id) {
        LeaseRecord lease = request.usableLease(id);
        if (lease == null) {
            return LeaseResponse.newBuilder().setID(id).build();
        }
        request.requireUse(lease);
        return renew(lease.toBuilder());
    }

    private LeaseResponse renew(LeaseRecord.Builder lease) {
        request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
        // The longest TTL plus the lease time can exceed the range of a long.
        long ttlNanos = Math.min(lease.getTtlSeconds() * NANOS_PER_SECOND, Long.MAX_VALUE - 1 - request.nowNanos());
        long shownSeconds = lease.getTtlSeconds();
        if (lease.hasRevokedAtNanos()) {
            ttlNanos = Math.min(ttlNanos, lease.getRevokedAtNanos() - request.nowNanos());
            shownSeconds = Math.max(1, ttlNanos / NANOS_PER_SECOND); // 0 would say that the lease has ended
        }
        request.writes()
                .setLease(
                        lease.getId(),
                        lease.setDeadlineNanos(request.nowNanos() + ttlNanos).build());
        return LeaseResponse.newBuilder()
                .setID(lease.getId())
                .setTTL(shownSeconds)
                .build();
    }

    EmptyResponse revoke(long id) {
        LeaseRecord lease = request.liveLease(id);
        if (lease == null) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        request.requireUse(lease);
        request.budget().chargeWork((1L + request.state().keysOf(id).size()) * EtcdRequest.WORK_PER_WRITE);
        remove(request.state(), id, request.writes());
        return EmptyResponse.getDefaultInstance();
    }

    /**
     * {@return a lease that ends at a time at the latest} In the logs of lower levels, it can be renewed until then.
     */
    static LeaseRecord revokedAt(LeaseRecord lease, long nanos, int featureLevel) {
        long end = lease.hasRevokedAtNanos() ? Math.min(nanos, lease.getRevokedAtNanos()) : nanos;
        return lease.toBuilder()
                .setRevokedAtNanos(end)
                .setIsEnding(featureLevel >= ReplayLevels.REFUSED_RENEWALS)
                .setDeadlineNanos(Math.min(end, lease.getDeadlineNanos()))
                .build();
    }

    /** Deletes a lease, and all its keys in one revision. */
    static void remove(EtcdState state, long id, KeyWrites writes) {
        List.copyOf(state.keysOf(id)).forEach(key -> writes.write(key, null));
        writes.setLease(id, null);
        writes.endRevision();
    }

    LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest asked) {
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder().setID(asked.getID());
        LeaseRecord lease = request.liveLease(asked.getID());
        if (lease == null) {
            return response.setTTL(-1).build();
        }
        if (asked.getKeys()) {
            for (String key : request.state().keysOf(lease.getId())) {
                request.budget().chargeOutput(BYTES_PER_ELEMENT + key.length());
                request.budget().chargeScan(64 + key.length());
                request.sender().requireRead(KeyRange.only(key));
                response.addKeys(KeyRange.bytes(key));
            }
        }
        return response.setGrantedTTL(lease.getTtlSeconds())
                .setTTL((lease.getDeadlineNanos() - request.nowNanos()) / NANOS_PER_SECOND)
                .build();
    }

    /** Lists the leases of the sender. */
    LeaseLeasesResponse list() {
        LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
        for (LeaseRecord lease : request.state().leases()) {
            request.budget().chargeWork(2);
            if (lease.getDeadlineNanos() > request.nowNanos()
                    && request.sender().owns(lease)) {
                request.budget().chargeOutput(BYTES_PER_ELEMENT);
                response.addLeases(LeaseId.newBuilder().setID(lease.getId()));
            }
        }
        return response.build();
    }
}
