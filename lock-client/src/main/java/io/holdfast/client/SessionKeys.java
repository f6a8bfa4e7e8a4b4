package io.holdfast.client;

import java.util.List;

/**
 * The nodes of a holder's ZooKeeper session, or the keys of its etcd lease.
 *
 * @param first the names of up to 100, for people
 * @param count the number of all; 0 if there is no such session or lease
 */
public record SessionKeys(List<String> first, int count) {
    /** Copies the list. */
    public SessionKeys {
        first = List.copyOf(first);
    }
}
