package holdfast

import (
	"container/heap"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/wire"
)

const maxRenewals = 500 // names in one request, so that long ones fit

// renewer renews locks with similar TTLs on its own connection, so that they wait for no other call (I11 in
// docs/contributors/architecture.md). Its goroutine runs while it has locks.
type renewer struct {
	client    *Client
	route     route
	changed   chan struct{}
	isFailing atomic.Bool

	mu        sync.Mutex
	agenda    agenda // without the locks whose renewal is being sent
	isRunning bool
}

// renewalState belongs to the renewer of a lock, whose mutex protects it.
type renewalState struct {
	due       time.Time
	position  int // in the agenda, from 1; otherwise 0
	isRemoved bool
	isRefused atomic.Bool
}

func newRenewer(c *Client) *renewer {
	return &renewer{client: c, route: route{newTransport: c.nodes.calls.newTransport}, changed: make(chan struct{}, 1)}
}

func (r *renewer) add(h *Held, sent instant) {
	r.schedule(h, sent.monotonic.Add(h.request.ttl/3))
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isRunning {
		r.isRunning = true
		r.client.tasks.start(r.run)
	}
}

func (r *renewer) schedule(h *Held, due time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h.renewal.isRemoved {
		return
	}
	if h.renewal.due = due; h.renewal.position == 0 {
		heap.Push(&r.agenda, h)
	} else {
		heap.Fix(&r.agenda, h.renewal.position-1)
	}
	if r.agenda[0] == h {
		r.wake()
	}
}

func (r *renewer) remove(h *Held) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h.renewal.isRemoved = true; h.renewal.position > 0 {
		heap.Remove(&r.agenda, h.renewal.position-1)
	}
	if len(r.agenda) == 0 {
		r.wake()
	}
}

func (r *renewer) wake() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

func (r *renewer) run() {
	for life := r.client.life; life.Err() == nil; {
		due, pause, isRunning := r.takeDue()
		if !isRunning {
			return
		}
		if len(due) > 0 {
			r.renew(due)
			continue
		}
		select {
		case <-time.After(pause):
		case <-r.changed:
		case <-life.Done():
		}
	}
}

// takeDue returns the locks for one request, or the time until the next one. Locks that are nearly due share the
// request. A lock whose last renewal was refused is sent alone.
func (r *renewer) takeDue() (due []*Held, pause time.Duration, isRunning bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isRunning = len(r.agenda) > 0; !r.isRunning {
		return nil, 0, false
	}
	if pause = time.Until(r.agenda[0].renewal.due); pause > 0 {
		return nil, pause, true
	}
	due = append(due, heap.Pop(&r.agenda).(*Held))
	for names := len(due[0].request.names); len(r.agenda) > 0 && !due[0].renewal.isRefused.Load(); {
		next := r.agenda[0]
		names += len(next.request.names)
		if names > maxRenewals || next.renewal.isRefused.Load() || time.Until(next.renewal.due) > next.request.ttl/12 {
			break
		}
		due = append(due, heap.Pop(&r.agenda).(*Held))
	}
	return due, 0, true
}

func (r *renewer) renewNow(all []*Held) {
	largest := 1
	for _, h := range all {
		largest = max(largest, len(h.request.names))
	}
	for some := range slices.Chunk(all, max(1, maxRenewals/largest)) {
		r.renew(some)
	}
}

// renew sends one request, and schedules the next renewal of each lock.
func (r *renewer) renew(due []*Held) {
	var sent, byPosition []*Held
	body, ttl := &wire.Request{}, due[0].request.ttl
	for _, h := range due {
		if !h.wantsRenewal() {
			r.retrySoon(h)
			continue
		}
		sent = append(sent, h)
		ttl = min(ttl, h.request.ttl)
		for _, name := range h.request.names {
			byPosition = append(byPosition, h)
			body.Holds = append(body.Holds,
				wire.Renewal{Owner: h.request.owner, Name: name, Token: h.token, TTLMillis: h.request.ttl.Milliseconds()})
		}
	}
	if len(sent) == 0 {
		return
	}
	result, err := r.client.nodes.renew(&r.route, body, ttl)
	if err != nil {
		r.onError(sent, err)
		return
	}
	r.isFailing.Store(false)
	for _, position := range result.GoneHolds {
		if position >= 0 && position < len(byPosition) {
			byPosition[position].lose(byPosition[position].lost("the cluster has ended it"))
		}
	}
	notices := map[*Held]*wire.Notice{}
	for _, it := range result.Revoking {
		if it.Hold >= 0 && it.Hold < len(byPosition) {
			notices[byPosition[it.Hold]] = earlier(notices[byPosition[it.Hold]], &it.Notice)
		}
	}
	for _, h := range sent {
		h.extend(result.sent, notices[h])
		h.renewal.isRefused.Store(false)
		r.schedule(h, result.sent.monotonic.Add(h.request.ttl/3))
	}
}

func (r *renewer) onError(sent []*Held, err *Error) {
	first := sent[0]
	switch {
	case err.Err == ErrClosed:
	case err.Err == ErrUnavailable: // the error concerns all locks, so the request is not split
		if !r.isFailing.Swap(true) {
			r.client.warn("cannot renew locks", "count", len(sent), "lock", first.request.title, "error", err)
		}
		for _, h := range sent {
			r.retrySoon(h)
		}
	case len(sent) > 1:
		// A node refuses the whole request for one name without a permission, so the halves are sent separately.
		r.renew(sent[:len(sent)/2])
		r.renew(sent[len(sent)/2:])
	default:
		if !first.renewal.isRefused.Swap(true) {
			r.client.warn("renewal was refused", "lock", first.request.title, "error", err)
		}
		r.schedule(first, time.Now().Add(first.request.ttl/10))
	}
}

func (r *renewer) retrySoon(h *Held) {
	r.schedule(h, time.Now().Add(withJitter(min(h.request.ttl/40, maxRetryPause))))
}

// agenda is a heap with the next renewal first.
type agenda []*Held

func (a agenda) Len() int { return len(a) }

func (a agenda) Less(i, j int) bool { return a[i].renewal.due.Before(a[j].renewal.due) }

func (a agenda) Swap(i, j int) {
	a[i], a[j] = a[j], a[i]
	a[i].renewal.position, a[j].renewal.position = i+1, j+1
}

func (a *agenda) Push(h any) {
	*a = append(*a, h.(*Held))
	h.(*Held).renewal.position = len(*a)
}

func (a *agenda) Pop() any {
	last := len(*a) - 1
	h := (*a)[last]
	(*a)[last], *a = nil, (*a)[:last]
	h.renewal.position = 0
	return h
}
