package io.holdfast.client;

/**
 * The leader of an election, which holds its lock.
 *
 * @param name the election
 * @param value what the leader publishes; can be empty
 * @param owner the leader
 * @param isSession whether the owner is a session; then {@code owner} is its id, 32 hexadecimal digits
 * @param ownerLabel the label that its client has set; can be empty
 * @param token the leader's fencing token, which is greater than that of each earlier leader
 * @param logIndex the log index of this state
 * @param ownerDescription describes the leader for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 */
public record Leader(
        String name,
        String value,
        String owner,
        boolean isSession,
        String ownerLabel,
        long token,
        long logIndex,
        String ownerDescription) {}
