package holdfast

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	statusPath      = "node"
	membersPath     = "members"
	maxLeaseTimeAge = 10 * time.Second
)

// leaseTime is the latest reading of the cluster's clock. With it, the cluster recognizes very late copies of a
// request.
type leaseTime struct {
	latest atomic.Pointer[leaseTimeReading]
}

type leaseTimeReading struct {
	value int64
	at    instant
}

func (l *leaseTime) set(value int64, at instant) { l.latest.Store(&leaseTimeReading{value, at}) }

func (l *leaseTime) forget() { l.latest.Store(nil) }

func (l *leaseTime) recent() (value int64, ok bool) {
	if reading := l.latest.Load(); reading != nil && reading.at.elapsed() <= maxLeaseTimeAge {
		return reading.value, true
	}
	return 0, false
}

// recentLeaseTime asks the nodes if no recent time is known. All callers share one search.
func (n *nodes) recentLeaseTime(ctx context.Context, timeout time.Duration) (int64, *Error) {
	if value, ok := n.leaseTime.recent(); ok {
		return value, nil
	}
	end := time.Now().Add(max(timeout, minAttempt))
	if err := n.search.await(ctx, end, ""); err != nil {
		return 0, err
	}
	if value, ok := n.leaseTime.recent(); ok {
		return value, nil
	}
	// The search has found no recent lease time, so ask the leader. A node that has not caught up would report an old
	// time, and the leader would refuse a request with that time.
	ofLeader, err := n.send(ctx, call{path: membersPath, timeout: time.Until(end), attempt: attemptTime(n.config.Timeout)})
	if err != nil {
		return 0, err
	}
	return ofLeader.Header.LeaseTime, nil
}
