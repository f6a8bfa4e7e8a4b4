package holdfast

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// The requests of one client at the same time. Each has its own connection. Renewals have no limit (I11).
// The sum stays well below the clients.max-connections-per-address of 500 that the manual suggests.
const (
	maxOpenWaits    = 256 // of calls in a queue, which a node keeps open until the grant; further ones poll
	maxPolls        = 32
	maxOpenFirsts   = 32 // first requests that may stay open; further ones ask for an answer at once
	maxCalls        = 32
	maxLateRequests = 8  // releases that are repeated in the background
	maxUrgentCalls  = 8  // in addition, so that a release waits for no crowd
	maxWaitsPerLock = 16 // in the queue of the cluster; further calls wait in this process
)

const (
	newWaiterTime = 5 * time.Second
	minPollPause  = time.Second
	pollSpacing   = 2 * time.Millisecond // between the polls of a crowd, as far as its TTLs allow
)

// callLimit keeps a crowd of callers in the process, where waiting costs no connection and no lease time.
type callLimit struct {
	failures                              *failures
	polls, openFirsts, calls, urgentCalls chan struct{}
	maxOpenWaits                          int64
	openWaits, pausedPolls                atomic.Int64

	mu    sync.Mutex
	locks map[string]*localQueue
}

type localQueue struct {
	asking  chan struct{}
	callers int
	holder  atomic.Pointer[string] // the label that the cluster has last reported
	places  []place                // of the calls that ask the cluster, oldest first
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
	isPoll   bool // it waits only for other polls, and no other request waits for it
}

func newCallLimit(failures *failures, openWaits int) *callLimit {
	return &callLimit{
		failures:     failures,
		maxOpenWaits: int64(openWaits),
		polls:        make(chan struct{}, maxPolls),
		openFirsts:   make(chan struct{}, maxOpenFirsts),
		calls:        make(chan struct{}, maxCalls),
		urgentCalls:  make(chan struct{}, maxUrgentCalls),
		locks:        map[string]*localQueue{},
	}
}

func (l *callLimit) maxRequests() int {
	return int(l.maxOpenWaits) + maxPolls + maxOpenFirsts + maxCalls + maxUrgentCalls
}

// enter waits for a permit, and returns what is left of the timeout. A caller keeps its place while it waits.
func (l *callLimit) enter(ctx context.Context, t turn) (left time.Duration, done func(), err *Error) {
	calls := l.calls
	if t.isPoll {
		calls = l.polls
	}
	select {
	case calls <- struct{}{}:
		return t.timeout, func() { <-calls }, nil
	default:
	}
	start := time.Now()
	remaining := func() time.Duration {
		silence := min(time.Since(start), l.failures.sinceAnswer())
		return min(t.timeout-silence, max(t.timeout, t.maxWait)-time.Since(start))
	}
	timedOut, stop := whenOver(remaining)
	defer stop()
	var urgentCalls chan struct{}
	if t.isUrgent {
		urgentCalls = l.urgentCalls
	}
	select {
	case calls <- struct{}{}:
		done = func() { <-calls }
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
	timer = time.AfterFunc(max(remaining(), time.Nanosecond), func() {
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

// tryOpenFirst returns nil if no further first request may stay open.
func (l *callLimit) tryOpenFirst() (done func()) {
	select {
	case l.openFirsts <- struct{}{}:
		return func() { <-l.openFirsts }
	default:
		return nil
	}
}

// tryOpenWait returns nil if a call in a queue must poll. Some places are kept for new waiters, so that idle campaigns
// delay no busy lock, and some for the first waiter of each lock, which stays unused while that one polls.
func (l *callLimit) tryOpenWait(waited time.Duration, isFirst bool) (done func()) {
	limit := l.maxOpenWaits
	if waited > newWaiterTime {
		limit -= l.maxOpenWaits / 4
	}
	if !isFirst {
		limit -= l.maxOpenWaits / 8
	}
	for open := l.openWaits.Load(); open < limit; open = l.openWaits.Load() {
		if l.openWaits.CompareAndSwap(open, open+1) {
			return func() { l.openWaits.Add(-1) }
		}
	}
	return nil
}

// pausePolls waits until the next poll of a call, but at most for some time.
func (l *callLimit) pausePolls(ctx context.Context, longest time.Duration, becomesFirst place) {
	pause := max(minPollPause, time.Duration(l.pausedPolls.Add(1))*pollSpacing)
	defer l.pausedPolls.Add(-1)
	select {
	case <-time.After(min(pause, longest)):
	case <-becomesFirst:
	case <-ctx.Done():
	}
}

func (l *callLimit) timedOut(timeout time.Duration) *Error {
	if l.failures.sinceAnswer() >= timeout || l.failures.String() != "" {
		return l.silence()
	}
	return newError(ErrUnavailable, "UNAVAILABLE",
		"the call was not sent in time, because the client has %d open calls; make fewer calls, or raise MaxWait", maxCalls)
}

func (l *callLimit) silence() *Error { return l.failures.noNodeAnswers("") }

// awaitPlace returns when a call may join the cluster's queue of a lock, or when its wait or its context has ended.
func (l *callLimit) awaitPlace(
	ctx context.Context, lock string, maxWait time.Duration,
) (queue *localQueue, own place, leave func()) {
	l.mu.Lock()
	if queue = l.locks[lock]; queue == nil {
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
	case <-after(maxWait):
	case <-ctx.Done():
	}
	return queue, own, func() {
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
