package io.holdfast.core.model;

/**
 * Identifies a holder or waiter within one lock. A client can choose any name, also that of a request of a keyspace.
 *
 * @param keyspace the id of the keyspace of the request; empty for a lock client
 * @param owner the owner
 */
public record OwnerKey(String keyspace, LeaseOwner owner) implements Comparable<OwnerKey> {
    @Override
    public int compareTo(OwnerKey other) {
        int byOwner = owner.compareTo(other.owner);
        return byOwner != 0 ? byOwner : keyspace.compareTo(other.keyspace);
    }
}
