package holdfast

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// The requests of one client at the same time. Each has its own connection. Renewals have no limit (I11).
const (
	maxOpenWaits    = 16 // acquires that a node keeps open until the grant; further waiting calls poll
	maxFirstWaits   = 16 // in addition, only for the first waiter of a lock; if that one polls, the lock stays unused
	maxCalls        = 32
	maxUrgentCalls  = 8 // in addition, so that a release waits for no crowd
	maxRequests     = maxOpenWaits + maxFirstWaits + maxCalls + maxUrgentCalls
	maxWaitsPerLock = 16 // in the queue of the cluster; further calls wait in this process
)

// callLimit keeps a crowd of callers in the process, where waiting costs no connection and no lease time.
type callLimit struct {
	openWaits, firstWaits, calls, urgentCalls chan struct{}

	answeredAt atomic.Pointer[time.Time]
	failure    atomic.Pointer[string] // why attempts have failed since then

	mu    sync.Mutex
	locks map[string]*localQueue
}

type localQueue struct {
	asking  chan struct{}
	callers int
	places  []place // of the calls that ask the cluster, oldest first
}

// place is closed when its call has become the first of this client in the queue of a lock.
type place chan struct{}

func (p place) isFirst() bool {
	select {
	case <-p:
		return true
	default:
		return false
	}
}

// turn says how a request waits for its permit.
type turn struct {
	timeout  time.Duration
	maxWait  time.Duration // each answer to another call starts the timeout again, up to this time in all
	isUrgent bool
}

func newCallLimit() *callLimit {
	return &callLimit{
		openWaits:   make(chan struct{}, maxOpenWaits),
		firstWaits:  make(chan struct{}, maxFirstWaits),
		calls:       make(chan struct{}, maxCalls),
		urgentCalls: make(chan struct{}, maxUrgentCalls),
		locks:       map[string]*localQueue{},
	}
}

// enter waits for a permit, and returns what is left of the timeout. A caller keeps its place while it waits.
func (l *callLimit) enter(ctx context.Context, t turn) (left time.Duration, done func(), err *Error) {
	select {
	case l.calls <- struct{}{}:
		return t.timeout, func() { <-l.calls }, nil
	default:
	}
	start := time.Now()
	remaining := func() time.Duration {
		silence := time.Since(start)
		if at := l.answeredAt.Load(); at != nil {
			silence = min(silence, time.Since(*at))
		}
		return min(t.timeout-silence, max(t.timeout, t.maxWait)-time.Since(start))
	}
	timedOut, stop := whenOver(remaining)
	defer stop()
	var urgentCalls chan struct{}
	if t.isUrgent {
		urgentCalls = l.urgentCalls
	}
	select {
	case l.calls <- struct{}{}:
		done = func() { <-l.calls }
	case urgentCalls <- struct{}{}:
		done = func() { <-urgentCalls }
	case <-timedOut:
		return 0, nil, l.timedOut(t.timeout)
	case <-ctx.Done():
		return 0, nil, cancelled(ctx)
	}
	return remaining(), done, nil
}

// whenOver closes a channel when a remaining time, which can grow, has run out.
func whenOver(remaining func() time.Duration) (over <-chan struct{}, stop func()) {
	closed := make(chan struct{})
	var mu sync.Mutex
	var timer *time.Timer
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(remaining(), func() {
		mu.Lock()
		defer mu.Unlock()
		if left := remaining(); left <= 0 {
			close(closed)
		} else if timer != nil {
			timer.Reset(left)
		}
	})
	return closed, func() {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		timer = nil
	}
}

// tryOpenWait returns nil if no further request may stay open.
func (l *callLimit) tryOpenWait(isFirst bool) (done func()) {
	if isFirst {
		select {
		case l.firstWaits <- struct{}{}:
			return func() { <-l.firstWaits }
		default:
		}
	}
	select {
	case l.openWaits <- struct{}{}:
		return func() { <-l.openWaits }
	default:
		return nil
	}
}

func (l *callLimit) noteAnswer() {
	t := time.Now()
	l.answeredAt.Store(&t)
	l.failure.Store(nil)
}

func (l *callLimit) timedOut(timeout time.Duration) *Error {
	if at := l.answeredAt.Load(); at == nil || time.Since(*at) >= timeout || l.failure.Load() != nil {
		return l.silence()
	}
	return newError(ErrUnavailable, "UNAVAILABLE",
		"the call was not sent in time, because the client has %d open calls; make fewer calls, or raise MaxWait", maxCalls)
}

func (l *callLimit) silence() *Error {
	if failure := l.failure.Load(); failure != nil {
		return noNodeAnswers(*failure)
	}
	return noNodeAnswers("timed out")
}

// awaitPlace returns when a call may join the cluster's queue of a lock, or when its wait or its context has ended.
func (l *callLimit) awaitPlace(ctx context.Context, lock string, maxWait time.Duration) (own place, leave func()) {
	l.mu.Lock()
	queue := l.locks[lock]
	if queue == nil {
		queue = &localQueue{asking: make(chan struct{}, maxWaitsPerLock)}
		l.locks[lock] = queue
	}
	queue.callers++
	l.mu.Unlock()
	select {
	case queue.asking <- struct{}{}:
		own = make(place)
		l.mu.Lock()
		if queue.places = append(queue.places, own); len(queue.places) == 1 {
			close(own)
		}
		l.mu.Unlock()
	case <-time.After(maxWait):
	case <-ctx.Done():
	}
	return own, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if i := slices.Index(queue.places, own); i >= 0 {
			if queue.places = slices.Delete(queue.places, i, i+1); i == 0 && len(queue.places) > 0 {
				close(queue.places[0])
			}
			<-queue.asking
		}
		if queue.callers--; queue.callers == 0 {
			delete(l.locks, lock)
		}
	}
}
