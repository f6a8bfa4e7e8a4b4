package io.holdfast.cli.output;

import io.holdfast.client.Clients;
import io.holdfast.client.Grant;
import io.holdfast.client.Holder;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Mode;
import io.holdfast.client.Origin;
import io.holdfast.client.Owner;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.Terms;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.Waiter;

/** Locks, holders, waiting clients and sessions as JSON. Scripts rely on the names of the fields. */
public final class LockJson {
    private LockJson() {}

    /** A lock that this command has acquired or renewed. */
    public static JsonObject grant(Grant grant) {
        JsonObject json = new JsonObject()
                .put("name", grant.name())
                .put("token", grant.token())
                .put("logIndex", grant.logIndex())
                .put(grant.owner() instanceof Owner.Session ? "session" : "owner", LockText.ownerId(grant.owner()))
                .put("ttlMs", grant.ttl())
                .put("remainingMs", grant.remaining());
        Terms terms = grant.terms();
        boolean isPlain = terms.mode() instanceof Mode.Exclusive
                && terms.value().isEmpty()
                && terms.lockDelay().isZero();
        return isPlain ? json : json.putAll(terms(terms));
    }

    /** A lock with its holders and its queue. */
    public static JsonObject lock(LockInfo lock) {
        JsonObject json = new JsonObject()
                .put("name", lock.name())
                .put("mode", lock.mode())
                .put("holders", lock.holders().stream().map(LockJson::holder).toList())
                .put("waiters", lock.waiters().stream().map(LockJson::waiter).toList())
                .put("holderCount", lock.holderCount())
                .put("waiterCount", lock.waiterCount());
        if (lock.capacity() > 0) {
            json.put("capacity", lock.capacity()).put("permitsOut", lock.permitsOut());
        }
        return json.put("delayRemainingMs", lock.delayRemaining());
    }

    /** A holder, without the name of the lock. */
    public static JsonObject holder(Holder holder) {
        JsonObject json = new JsonObject()
                .put("token", holder.token())
                .put("logIndex", holder.logIndex())
                .put(holder.isSession() ? "session" : "owner", holder.owner())
                .put("ownerLabel", holder.ownerDescription())
                .putIfPresent("origin", holder.origin().map(LockJson::origin))
                .put("ttlMs", holder.ttl())
                .put("heldMs", holder.held())
                .put("remainingMs", holder.remaining())
                .putAll(terms(holder.terms()))
                .putIfPresent(
                        "notice",
                        holder.notice()
                                .map(notice -> new JsonObject()
                                        .put("remainingMs", notice.remaining())
                                        .put("reason", notice.reason())
                                        .put("by", notice.by())));
        return holder.isFromBackup() ? json.put("fromBackup", true) : json;
    }

    /** A waiting client. */
    public static JsonObject waiter(Waiter waiter) {
        return new JsonObject()
                .put(waiter.isSession() ? "session" : "owner", waiter.owner())
                .put("ownerLabel", waiter.ownerDescription())
                .putIfPresent("origin", waiter.origin().map(LockJson::origin))
                .put("logIndex", waiter.logIndex())
                .put("waitedMs", waiter.waited())
                .put("leaseRemainingMs", waiter.leaseRemaining())
                .putAll(terms(waiter.terms()));
    }

    /** The connection of a holder or waiter. */
    public static JsonObject origin(Origin origin) {
        return new JsonObject()
                .put("protocol", origin.protocol())
                .put("address", origin.address())
                .put("principal", origin.principal())
                .put("name", origin.name());
    }

    /** An open connection. */
    public static JsonObject connection(Clients.Connection it) {
        return new JsonObject()
                .put("node", it.node())
                .put("id", it.id())
                .putAll(origin(it.origin()))
                .put("ageMs", it.age())
                .put("holds", it.holds())
                .put("waits", it.waits())
                .put("requests", it.requests())
                .put("requestsPerSecond", it.requestsPerSecond());
    }

    /** A client that waits for another one. */
    public static JsonObject edge(WaitEdge edge) {
        return new JsonObject()
                .put("waiter", edge.waiter())
                .put("waiterLabel", edge.waiterDescription())
                .putIfPresent("waiterOrigin", edge.waiterOrigin().map(LockJson::origin))
                .put("name", edge.name())
                .put("blocker", edge.blocker())
                .put("blockerLabel", edge.blockerDescription())
                .putIfPresent("blockerOrigin", edge.blockerOrigin().map(LockJson::origin))
                .put("isHolder", edge.isHolder())
                .put("blocking", edge.blocking().name());
    }

    /** A session, without its locks. */
    public static JsonObject session(SessionInfo session) {
        return new JsonObject()
                .put("session", session.id())
                .put("handle", session.handle())
                .put("ownerLabel", session.ownerDescription())
                .put("ttlMs", session.ttl())
                .put("remainingMs", session.remaining())
                .put("holds", session.holds())
                .put("waits", session.waits())
                .put("metadata", session.metadata())
                .put("namespace", session.namespace());
    }

    private static JsonObject terms(Terms terms) {
        JsonObject json = new JsonObject();
        switch (terms.mode()) {
            case Mode.Exclusive it -> json.put("mode", "EXCLUSIVE");
            case Mode.Shared it -> json.put("mode", "SHARED");
            case Mode.Permits it ->
                json.put("mode", "SEMAPHORE").put("permits", it.permits()).put("capacity", it.capacity());
        }
        return json.put("value", terms.value()).put("lockDelayMs", terms.lockDelay());
    }
}
