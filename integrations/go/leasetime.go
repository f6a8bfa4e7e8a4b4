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
	asking chan struct{} // held by the caller that asks a node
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

// recentLeaseTime asks a node if no recent time is known. One caller asks, and the others wait for it.
func (n *nodes) recentLeaseTime(ctx context.Context, timeout time.Duration) (int64, *Error) {
	if value, ok := n.leaseTime.recent(); ok {
		return value, nil
	}
	end := time.Now().Add(timeout)
	select {
	case n.leaseTime.asking <- struct{}{}:
		defer func() { <-n.leaseTime.asking }()
	case <-after(timeout):
		return 0, n.limit.silence()
	case <-ctx.Done():
		return 0, cancelled(ctx)
	}
	if value, ok := n.leaseTime.recent(); ok {
		return value, nil
	}
	attempt := attemptTime(n.config.Timeout)
	status, err := n.send(ctx, call{path: statusPath, timeout: time.Until(end), attempt: attempt, isUrgent: true})
	if err != nil {
		return 0, err
	}
	value := status.LeaseTime
	// With the time of a node that has not caught up, the leader would refuse the request as too old.
	if status.Serving != nil && !*status.Serving {
		ofLeader, err := n.send(ctx, call{path: membersPath, timeout: time.Until(end), attempt: attempt})
		if err != nil {
			return 0, err
		}
		if ofLeader.Header != nil {
			value = ofLeader.Header.LeaseTime
		}
	}
	n.leaseTime.set(value, status.sent)
	return value, nil
}
