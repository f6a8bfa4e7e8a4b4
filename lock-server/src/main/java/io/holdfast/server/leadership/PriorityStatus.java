package io.holdfast.server.leadership;

import java.time.Duration;
import java.util.Optional;

/**
 * The priority of a node as the leader, and what it does about it.
 *
 * @param priority the value in its own configuration file
 * @param nextAttempt the time until it asks for the leadership, if it is healthy from now on; empty if it leads, or the
 *     leader has at least its priority
 * @param obstacle why it cannot ask now, or why its last attempt has failed; empty if there is no such reason
 */
public record PriorityStatus(int priority, Optional<Duration> nextAttempt, Optional<String> obstacle) {}
