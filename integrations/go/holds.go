package holdfast

import (
	"maps"
	"math/bits"
	"slices"
	"sync"
	"time"
)

const (
	watchInterval = 250 * time.Millisecond
	maxClockShift = 50 * time.Millisecond
)

// holds has the locks of a client, and gives each one to a renewer. Code that has its mutex never calls a Held.
type holds struct {
	client *Client

	mu        sync.Mutex
	all       map[*Held]*renewer
	renewers  map[int]*renewer // by the magnitude of the TTL
	isWatched bool
	isClosed  bool
}

// add starts the renewals. It returns false if the client is closed.
func (s *holds) add(h *Held, sent instant) bool {
	s.mu.Lock()
	if s.isClosed {
		s.mu.Unlock()
		return false
	}
	// The TTLs of one renewer differ by less than a factor of 4. So a long attempt never delays a short lease.
	magnitude := bits.Len64(uint64(h.request.ttl.Milliseconds())) / 2
	r := s.renewers[magnitude]
	if r == nil {
		r = newRenewer(s.client)
		s.renewers[magnitude] = r
	}
	s.all[h] = r
	r.add(h, sent)
	if !s.isWatched {
		s.isWatched = true
		checked, cluster := now(), h.cluster
		s.client.tasks.start(func() { s.watch(checked, cluster) })
	}
	s.mu.Unlock()
	if h.Err() != nil {
		s.remove(h) // it has ended before it was added
	}
	return true
}

func (s *holds) remove(h *Held) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.all[h]; r != nil {
		delete(s.all, h)
		r.remove(h)
	}
}

func (s *holds) snapshot() map[*Held]*renewer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.all)
}

// watch runs while there are locks. Their timers notice neither a suspension of the machine nor a new cluster.
func (s *holds) watch(checked instant, cluster string) {
	for sleep(s.client.life, watchInterval) && s.keepWatching() {
		wasSuspended := checked.elapsed()-time.Since(checked.monotonic) > maxClockShift
		if present := s.client.nodes.cluster().id; wasSuspended || present != cluster {
			checked, cluster = now(), present
			for h := range s.snapshot() {
				h.checkDeadline()
			}
			s.client.tasks.start(s.renewAll)
		}
	}
}

func (s *holds) keepWatching() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isWatched = len(s.all) > 0
	return s.isWatched
}

// renewAll renews all locks once, beside their usual renewals.
func (s *holds) renewAll() {
	groups := map[*renewer][]*Held{}
	for h, r := range s.snapshot() {
		groups[r] = append(groups[r], h)
	}
	var renewing sync.WaitGroup
	for r, group := range groups {
		renewing.Go(func() { r.renewNow(group) })
	}
	renewing.Wait()
}

// close refuses further locks, and returns the present ones.
func (s *holds) close() []*Held {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isClosed = true
	return slices.Collect(maps.Keys(s.all))
}

func (s *holds) closeIdleConnections() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.renewers {
		r.route.closeIdleConnections()
	}
}
