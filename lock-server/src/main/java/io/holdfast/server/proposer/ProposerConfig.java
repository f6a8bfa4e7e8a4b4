package io.holdfast.server.proposer;

import java.time.Duration;

/**
 * Limits and times of the proposer.
 *
 * @param tickMaxInterval longest time between two entries while leases exist
 * @param tickMaxStep largest step of the lease time between two entries
 * @param failoverGrace how long the lease time stands still after a change of the leader
 * @param watchdog how long an entry can take before its callers are told that the outcome is unknown: the longest
 *     election timeout
 * @param maxEntryCommands maximum number of commands in an entry
 * @param maxEntryBytes maximum size of the commands in an entry, except for its first renewal and its first other
 *     command
 * @param maxQueuedCommands maximum number of waiting commands; more are refused
 */
public record ProposerConfig(
        Duration tickMaxInterval,
        Duration tickMaxStep,
        Duration failoverGrace,
        Duration watchdog,
        int maxEntryCommands,
        int maxEntryBytes,
        int maxQueuedCommands) {}
