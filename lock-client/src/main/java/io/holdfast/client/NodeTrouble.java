package io.holdfast.client;

/**
 * A present or expected problem of a node.
 *
 * @param kind for scripts, for example {@code DISK_FULL}, {@code CATCHING_UP} or {@code CONNECTION_REFUSED}; newer
 *     nodes can report other kinds
 * @param message the problem in words
 */
public record NodeTrouble(String kind, String message) {}
