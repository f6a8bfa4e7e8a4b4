package io.holdfast.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The answer of one node without the leader, which can be out of date.
 *
 * @param <T> type of the value
 * @param value the answer
 * @param node the id of the node
 * @param appliedIndex the log index of this state
 * @param age how old the answer can be; empty if the node does not know. This is not a guarantee: if a node can reach
 *     only a former leader, it takes that one for the present leader
 */
public record StaleRead<T>(T value, String node, long appliedIndex, Optional<Duration> age) {}
