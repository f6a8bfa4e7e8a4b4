// The time limits of requests and leases, in ms. `_timing.py` of the client for Python has the same rules.

export const DEFAULT_TIMEOUT_MS = 10_000;
export const MAX_HANDSHAKE_MS = 5_000; // a TLS handshake can wait at a busy node, but its other end can also be dead
export const MAX_LOCAL_PAUSE_MS = 60_000; // in a queue of this process, because a timer cannot wait for ever
export const MAX_ATTEMPT_MS = 3000; // for one node, so that a frozen one leaves time for the others
export const FIRST_RETRY_PAUSE_MS = 10; // doubles after each node that fails
export const MAX_RETRY_PAUSE_MS = 200;
export const PAUSE_AFTER_ERROR_MS = 50;
export const ANSWER_AT_ONCE_MS = 1; // asks a node to answer at once; with 0, it would choose the time itself
export const FIRST_LONG_POLL_MS = 250; // only an answer names the holder, and the caller can leave at any time
export const OPEN_AFTER_WAIT_MS = 250; // for the cluster to end a wait; a frozen node must not keep the caller longer
export const FIRST_URGENT_ATTEMPT_MS = 1000; // of a request that other callers wait for; doubles up to MAX_ATTEMPT_MS
export const MAX_LATE_RETURN_MS = 1000; // how long a cancelled call waits until it has left the queue
export const LATE_REQUEST_MS = 30_000; // how long an unanswered release is repeated in the background
export const ENDLESS_WAIT_MS = 1e12; // a longer wait is sent as one without a limit
export const MIN_ATTEMPT_MS = 500; // so that a busy node can answer, however short the TTL is

const ROUND_TRIPS_PER_ATTEMPT = 7; // a new connection with TLS needs up to three, a request through a follower three more
const MAX_LONG_POLL_MS = 5000;
const MIN_POLL_PAUSE_MS = 1000;
const POLL_SPACING_MS = 2; // between the polls of a crowd, as far as its TTLs allow
const AFTER_END_OF_WAIT_MS = 50;
const MIN_RELEASE_MS = 1000;
const CLOCK_RATE = 0.99; // the clock of the cluster can run 1 % faster than this one
const MAX_MARGIN_MS = 100;

/** A random pause of about this length, so that callers that have failed together do not retry together. */
export function withJitter(pauseMs: number): number {
  return pauseMs * (0.5 + Math.random());
}

/** How long a call waits for one node, so that it can try at least three. */
export function attemptTime(timeoutMs: number): number {
  return Math.min(timeoutMs / 3, MAX_ATTEMPT_MS);
}

/**
 * Raises the time limit of an attempt if the nodes are too far away to answer within it. The limit is at most doubled,
 * so that a call still has time for a second node.
 */
export function allowForDistance(limitMs: number, roundTripMs = 0): number {
  return Math.max(limitMs, Math.min(ROUND_TRIPS_PER_ATTEMPT * roundTripMs, 2 * limitMs, MAX_ATTEMPT_MS));
}

/** How long a node can wait for the grant before it answers an acquire. The next one renews the place in the queue in time. */
export function longPollTime(ttlMs: number, answerWithinMs: number): number {
  return Math.max(Math.floor(Math.min(ttlMs / 3, MAX_LONG_POLL_MS, answerWithinMs)), ANSWER_AT_ONCE_MS);
}

/** How much of the long poll is added to the timeout. It does not lengthen a call beyond its wait. */
export function timeoutExtension(longPollMs: number, waitLeftMs: number, timeoutMs: number): number {
  return Math.max(0, Math.min(longPollMs, waitLeftMs - timeoutMs));
}

/** How long an acquire waits for a node after the long poll. Another node must be reached within the TTL. */
export function answerTime(ttlMs: number, timeoutMs: number): number {
  return Math.min(Math.max(ttlMs / 5, MIN_ATTEMPT_MS), attemptTime(timeoutMs));
}

/** The pause of a wait that has no open request. The last poll comes just after the end of the wait. */
export function pollPause(ttlMs: number, waitLeftMs: number, polling: number): number {
  return Math.min(Math.max(MIN_POLL_PAUSE_MS, polling * POLL_SPACING_MS), ttlMs / 3, waitLeftMs + AFTER_END_OF_WAIT_MS);
}

/** How long a caller waits for its release, which then continues in the background. */
export function releaseTime(ttlMs: number, timeoutMs: number): number {
  return Math.min(timeoutMs, Math.max(ttlMs, MIN_RELEASE_MS));
}

/** How long after its request a lease counts as held: less the clock drift and a margin. */
export function usableTime(grantedMs: number): number {
  return grantedMs * CLOCK_RATE - Math.min(MAX_MARGIN_MS, grantedMs / 20);
}
