package holdfast

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/wire"
)

const (
	minOpinion, maxStatus       = 500 * time.Millisecond, 4 * time.Second
	refreshInterval, minRefresh = 10 * time.Second, time.Second
)

// nodeSearch finds the address for the calls of a client, with a race of status requests, and then moves to the leader.
type nodeSearch struct {
	*nodes
	hasMet  atomic.Bool // whether the first contact has decided which cluster the client uses
	running atomic.Pointer[search]

	mu        sync.Mutex
	refreshed refresh
	responses [2]time.Duration // of the last races; the shorter one counts, so one election does not slow the next race
}

// search is one race of status requests. It continues even if its callers stop waiting.
type search struct {
	done     chan struct{}
	hasFound bool
	err      *Error // only of a first contact; later, a call gets that error itself
}

type refresh struct {
	at     time.Time
	first  address
	leader string
}

// report is the status of a node, whichever cluster it belongs to.
type report struct {
	wire.Status
	cluster knownCluster
	from    address
	sent    instant
}

// rank is 2 for the leader, and 1 for another node that serves.
func (r *report) rank() int {
	switch {
	case !r.Serving:
		return 0
	case r.LeaderID == r.NodeID:
		return 2
	}
	return 1
}

func (s *nodeSearch) delay(ttl time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return raceDelay(ttl, min(s.responses[0], s.responses[1]))
}

func (s *nodeSearch) noteResponse(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.responses = [2]time.Duration{s.responses[1], took}
}

// start begins a search, unless one runs.
func (s *nodeSearch) start() *search {
	s.mu.Lock()
	defer s.mu.Unlock()
	if running := s.running.Load(); running != nil {
		return running
	}
	started := &search{done: make(chan struct{})}
	s.running.Store(started)
	s.client.tasks.start(func() {
		err := s.find()
		if started.hasFound = err == nil; err != nil && err.Err != ErrUnavailable && !s.hasMet.Load() {
			started.err = err
		}
		s.running.Store(nil)
		close(started.done)
	})
	return started
}

// await waits for a search, which it starts if none runs. After an error, no request can be sent.
func (s *nodeSearch) await(ctx context.Context, end time.Time, lastProblem string) *Error {
	for since := time.Now(); ; {
		search := s.start()
		select {
		case <-search.done:
			if search.err != nil {
				// Return a copy of the error, because each caller modifies the error that it receives.
				own := *search.err
				return &own
			} else if search.hasFound || s.hasMet.Load() {
				return nil
			}
			continue
		case <-after(time.Until(end)):
		case <-ctx.Done():
		}
		first := s.addresses.first()
		if problem := s.names.problemOf(hostOf(first.url)); problem != "" {
			s.noteFailure(&s.calls, first, problem)
		}
		if s.calls.failures.noteSilence(first.url, since); ctx.Err() != nil {
			return cancelled(ctx)
		}
		return s.calls.failures.noNodeAnswers(lastProblem)
	}
}

func (s *nodeSearch) find() *Error {
	delay, isFirstContact := s.delay(defaultTTL), !s.hasMet.Load()
	won, _, err := race(s.client.life, s.nodes, &s.calls, delay, func(ctx context.Context, a address) (*report, *Error) {
		status, err := s.status(ctx, &s.calls, a, raceSteps*delay)
		if err == nil {
			err = s.requireValid(status, isFirstContact)
		}
		return status, err
	})
	if err != nil {
		return err
	}
	s.noteResponse(won.sent.elapsed())
	s.calls.failures.noteStatus(won.from.url)
	if isFirstContact {
		return s.compare(won)
	}
	s.changeCluster(won.cluster)
	s.learn(won)
	return nil
}

// requireValid returns an error unless a node can win the search. At the first contact, any node can win, except that
// it must report a cluster id if the user has set an identity. Later, the node must be serving, and must belong to the
// client's cluster or to one that was restored from it.
func (s *nodeSearch) requireValid(r *report, isFirstContact bool) *Error {
	if objection := s.cluster().after(r.cluster).objection(r.cluster); objection != "" && !isFirstContact {
		return nodeFailure(objection, false)
	}
	if isFirstContact && (s.config.ClusterIdentity == "" || r.cluster.id != "") || !isFirstContact && r.Serving {
		return nil
	}
	problem := "node " + r.NodeID + " does not serve"
	if len(r.Troubles) > 0 {
		problem += ": " + r.Troubles[0].Message
	}
	return nodeFailure(problem, false)
}

// compare completes the first contact: it asks the other configured addresses and the leader, and chooses the cluster.
// Otherwise two clients with the same endpoints could get the same lock from two clusters.
func (s *nodeSearch) compare(first *report) *Error {
	isAnnounced := func(a address) bool { return !slices.Contains(s.addresses.configured, a.url) }
	asked := slices.DeleteFunc(s.addresses.inOrder(), isAnnounced)
	leader := address{url: announcedIn(first.from, first.Status)[first.LeaderID]}
	if leader.url != "" && first.LeaderID != first.NodeID && isAnnounced(leader) && s.addresses.mayUse(leader.url) {
		asked = append(asked, leader)
	}
	asked = slices.DeleteFunc(asked, func(it address) bool { return it == first.from })
	answers, limit := make([]*report, len(asked)), min(max(2*first.sent.elapsed(), minOpinion), maxStatus)
	var asking sync.WaitGroup
	for i, a := range asked {
		asking.Go(func() { answers[i], _ = s.status(s.client.life, &s.calls, a, limit) })
	}
	asking.Wait()
	answers = slices.DeleteFunc(slices.Insert(answers, 0, first), func(it *report) bool { return it == nil })
	cluster, err := s.cluster().choose(slices.DeleteFunc(slices.Clone(answers), func(it *report) bool { return isAnnounced(it.from) }))
	if err != nil {
		return err
	}
	s.changeCluster(cluster)
	slices.SortStableFunc(answers, func(a, b *report) int { return b.rank() - a.rank() })
	// Each node moves to the front in turn, so the best one must come last: the leader, or else a node that is serving.
	for _, it := range slices.Backward(answers) {
		if it.cluster.id == cluster.id && s.learn(it) {
			s.addresses.moveToFront(it.from)
		}
	}
	s.noteRefresh(first.LeaderID)
	s.hasMet.Store(cluster.id != "" || answers[0].Serving)
	return nil
}

// learn records the members and the lease time from the status of a node. It returns false, and records nothing, if the
// node belongs to another cluster or epoch.
func (s *nodeSearch) learn(r *report) bool {
	if s.cluster().objection(r.cluster) != "" {
		return false
	}
	s.addresses.learn(r.from, r.Status)
	if r.Serving {
		// The client learns the epoch here, because only a status contains it. Nodes of version 0.8.0 do not report it.
		s.changeCluster(r.cluster)
		s.leaseTime.set(r.LeaseTime, r.sent)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refreshed.at = time.Now()
	return true
}

func (s *nodeSearch) noteRefresh(leader string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refreshed = refresh{time.Now(), s.addresses.first(), leader}
}

// refresh updates the list of members in the background, from a node that has just answered. It does so if the list is
// old, or sooner if the leader or the address in use has changed.
func (s *nodeSearch) refresh(r *route, a address, leader string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	age, first := time.Since(s.refreshed.at), s.addresses.first()
	if age >= refreshInterval || age >= minRefresh && (s.refreshed.first != first || s.refreshed.leader != leader) {
		s.refreshed = refresh{time.Now(), first, leader}
		s.client.tasks.start(func() { s.followLeader(r, a) })
	}
}

// followLeader asks a node who the leader is, and moves the calls there as soon as the leader has answered a status
// request. It ignores failures, because the next call or refresh detects them.
func (s *nodeSearch) followLeader(r *route, a address) {
	status, err := s.status(s.client.life, r, a, maxStatus)
	if err != nil || !s.learn(status) {
		return
	}
	if leader, ok := s.addresses.addressOf(status.LeaderID); ok && leader != s.addresses.first() {
		if status, err = s.status(s.client.life, r, leader, maxStatus); err == nil && s.learn(status) && status.rank() == 2 {
			s.addresses.moveToFront(leader)
			s.noteRefresh(status.LeaderID)
		}
	}
}
