package holdfast

import (
	"context"
	"math/rand/v2"
	"time"
)

// The time limits of requests and leases. The clients for Python and Node.js have the same rules.
const (
	defaultTTL      = 10 * time.Second
	defaultTimeout  = 10 * time.Second
	maxAttempt      = 3 * time.Second        // for one node, so that a frozen one leaves time for the others
	minAttempt      = 500 * time.Millisecond // so that a busy node can answer, however short the TTL is
	maxHandshake    = 5 * time.Second        // a TLS handshake can wait at a busy node
	maxOpen         = 5 * time.Second        // for a request that a node answers only when something happens
	firstRetryPause = 10 * time.Millisecond  // doubles after each node that fails
	maxRetryPause   = 200 * time.Millisecond
	pauseAfterError = 50 * time.Millisecond

	firstUrgentAttempt = time.Second            // doubles up to maxAttempt
	firstOpen          = 250 * time.Millisecond // only an answer names the holder, and the caller can leave at any time
	openAfterWait      = 250 * time.Millisecond // for the cluster to end a wait; a frozen node must not keep the caller
	maxLateReturn      = time.Second            // how long a call waits for the cluster after its context has ended
	lateRequestTime    = 30 * time.Second       // how long an unanswered release is repeated in the background
	maxWorkReserve     = 100 * time.Millisecond

	roundTripsPerAttempt = 7 // a new connection with TLS needs up to three, a request through a follower three more
)

// usableTime is how long after its request a lease counts as held. The clock of the cluster can run 1 % faster than
// this one, and a margin allows for late timers (I10 in docs/contributors/architecture.md).
func usableTime(granted time.Duration) time.Duration {
	return granted - granted/100 - min(100*time.Millisecond, granted/20)
}

// attemptTime is how long a call waits for one node, so that it can try at least three.
func attemptTime(timeout time.Duration) time.Duration { return min(timeout/3, maxAttempt) }

// allowForDistance raises the limit of an attempt if the nodes are too far away to answer within it. The limit is at
// most doubled, so that a call still has time for a second node.
func allowForDistance(limit, roundTrip time.Duration) time.Duration {
	return max(limit, min(roundTripsPerAttempt*roundTrip, 2*limit, maxAttempt))
}

// deadlineReserve is how long before its deadline a call stops waiting, so that a grant can still arrive and be used.
func deadlineReserve(budget, handOff time.Duration) time.Duration {
	return max(0, min(2*handOff+min(budget/10, maxWorkReserve), budget/2))
}

// withJitter returns a random time of about this length, so that callers that have failed together retry apart.
func withJitter(pause time.Duration) time.Duration { return pause/2 + rand.N(pause) }

// after is like time.After, but starts no timer that is already due. In testing/synctest, such timers of several
// goroutines share one context of the race detector, which can then crash.
func after(pause time.Duration) <-chan time.Time {
	if pause > 0 {
		return time.After(pause)
	}
	over := make(chan time.Time)
	close(over)
	return over
}

// sleep reports whether the time has passed before the context has ended.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-after(pause):
		return true
	case <-ctx.Done():
		return false
	}
}

// awaitBriefly reports whether a channel was closed before a context has ended, or shortly afterwards.
func awaitBriefly(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	case <-ctx.Done():
	}
	select {
	case <-done:
		return true
	case <-time.After(maxLateReturn):
		return false
	}
}
