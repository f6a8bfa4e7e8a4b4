package io.holdfast.client;

import java.time.Duration;

/**
 * A session, at the time of the response.
 *
 * @param id its id, 32 hexadecimal digits. It is secret, because it permits to close the session and to release its
 *     locks; empty in lists
 * @param handle identifies the session for people, 16 hexadecimal digits; not secret
 * @param ownerLabel the label that its client has set; can be empty
 * @param ttl its TTL
 * @param remaining the time until its lease expires, in lease time
 * @param holds the number of its locks
 * @param waits the number of locks for which it waits
 * @param metadata more information from its client; can be empty
 * @param namespace the namespace whose limit of sessions counts; can be empty
 * @param ownerDescription describes the session for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 */
public record SessionInfo(
        String id,
        String handle,
        String ownerLabel,
        Duration ttl,
        Duration remaining,
        int holds,
        int waits,
        String metadata,
        String namespace,
        String ownerDescription) {}
