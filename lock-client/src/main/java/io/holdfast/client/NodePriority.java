package io.holdfast.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The priority of a node as the leader, and when it asks for the leadership.
 *
 * @param value the priority in the configuration of that node; the highest one leads
 * @param nextAttempt the time until it asks for the leadership, if it is healthy from now on; empty if it leads, or the
 *     leader has at least its priority
 * @param obstacle why it cannot ask now, or why its last attempt has failed, in words; empty if there is no such reason
 */
public record NodePriority(int value, Optional<Duration> nextAttempt, String obstacle) {}
