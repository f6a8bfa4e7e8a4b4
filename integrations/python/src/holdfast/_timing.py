"""The time limits of requests and leases, in seconds. `timing.ts` of the client for Node.js has the same rules."""

from __future__ import annotations

import random
import sys
import time

DEFAULT_TIMEOUT = 10
MAX_HANDSHAKE = 5  # a TLS handshake can wait at a busy node, but its other end can also be dead
MAX_LOCAL_PAUSE = 60  # in a queue of this process, because a timer cannot wait for ever
MAX_ATTEMPT = 3  # for one node, so that a frozen one leaves time for the others
MIN_ATTEMPT = 0.5  # so that a busy node can answer, however short the TTL is
FIRST_RETRY_PAUSE = 0.01  # doubles after each node that fails
MAX_RETRY_PAUSE = 0.2
PAUSE_AFTER_ERROR = 0.05
ANSWER_AT_ONCE = 0.001  # asks a node to answer at once; with 0, it would choose the time itself
FIRST_LONG_POLL = 0.25  # only an answer names the holder, and the caller can leave at any time
OPEN_AFTER_WAIT = 0.25  # for the cluster to end a wait; a frozen node must not keep the caller much longer
FIRST_URGENT_ATTEMPT = 1  # of a request that other callers wait for; doubles up to MAX_ATTEMPT
MAX_LATE_RETURN = 1  # how long a cancelled call waits until it has left the queue
LATE_REQUEST_TIME = 30  # how long an unanswered release is repeated in the background; outlasts an election
ENDLESS_WAIT = 1e9  # a longer wait is sent as one without a limit

_ROUND_TRIPS_PER_ATTEMPT = 7  # a new connection with TLS needs up to three, and a request through a follower three more
_MAX_LONG_POLL = 5
_MIN_POLL_PAUSE = 1
_POLL_SPACING = 0.01  # between the polls of a crowd, as far as its TTLs allow
_AFTER_END_OF_WAIT = 0.05
_MIN_RELEASE = 1
_CLOCK_RATE = 0.99  # the clock of the cluster can run 1 % faster than this one
_MAX_MARGIN = 0.1

_random = random.SystemRandom()  # differs after a fork, and leaves the sequence of the program's own generator alone


def now() -> float:
    """Reads a monotonic clock that also runs while the machine is suspended."""
    if sys.platform == "win32":
        return time.monotonic()
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def with_jitter(pause: float) -> float:
    """Returns a random pause of about this length, so that callers that have failed together do not retry together."""
    return pause * _random.uniform(0.5, 1.5)


def attempt_time(timeout: float) -> float:
    """Returns how long a call waits for one node, so that it can try at least three."""
    return min(timeout / 3, MAX_ATTEMPT)


def allow_for_distance(limit: float, round_trip: float | None) -> float:
    """Raises the time limit of an attempt if the nodes are too far away to answer within it.

    The limit is at most doubled, so that a call still has time for a second node.
    """
    return max(limit, min(_ROUND_TRIPS_PER_ATTEMPT * (round_trip or 0), 2 * limit, MAX_ATTEMPT))


def long_poll_time(ttl: float, answer_within: float) -> float:
    """Returns how long a node can keep an acquire open. The next one renews the place in the queue in time."""
    return max(min(ttl / 3, _MAX_LONG_POLL, answer_within), ANSWER_AT_ONCE)


def timeout_extension(open_for: float, wait_left: float, timeout: float) -> float:
    """Returns how much of the long poll is added to the timeout. It does not lengthen a call beyond its wait."""
    return max(0, min(open_for, wait_left - timeout))


def answer_time(ttl: float, timeout: float) -> float:
    """Returns how long an acquire waits for a node after the long poll. Another node must be reached within the TTL."""
    return min(max(ttl / 5, MIN_ATTEMPT), attempt_time(timeout))


def poll_pause(ttl: float, wait_left: float, polling: int) -> float:
    """Returns the pause of a wait that has no open request. The last poll comes just after the end of the wait."""
    return min(max(_MIN_POLL_PAUSE, polling * _POLL_SPACING), ttl / 3, wait_left + _AFTER_END_OF_WAIT)


def release_time(ttl: float, timeout: float) -> float:
    """Returns how long a caller waits for its release, which then continues in the background."""
    return min(timeout, max(ttl, _MIN_RELEASE))


def usable_time(granted: float) -> float:
    """Returns how long after its request a lease counts as held: less the clock drift and a margin."""
    return granted * _CLOCK_RATE - min(_MAX_MARGIN, granted / 20)
