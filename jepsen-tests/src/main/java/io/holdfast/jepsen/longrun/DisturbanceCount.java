package io.holdfast.jepsen.longrun;

/**
 * How often something happened in a long run.
 *
 * @param inRestarts during a restart and its changes of leader
 * @param otherwise at other times
 */
public record DisturbanceCount(long inRestarts, long otherwise) {}
