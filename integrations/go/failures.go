package holdfast

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	maxSilence      = time.Second     // for which callers wait in vain at one node, in sum, before the client leaves it
	minOutage       = 2 * time.Second // a shorter one, such as an election, is not logged
	warningInterval = 30 * time.Second
)

// failures has what the calls of a client have found since a node has last answered one of them. It outlives each
// caller, so many short calls learn as much as a long one.
type failures struct {
	members *members

	mu         sync.Mutex
	answeredAt time.Time
	problems   map[int]string // by node
	since      time.Time
	warnedAt   time.Time
	silences   map[int]silence // by node
}

// silence is the time for which at least one caller has waited for an overdue answer of a node, and has then left.
type silence struct {
	sum       time.Duration
	countedTo time.Time
}

func newFailures(of *members) *failures {
	return &failures{members: of, problems: map[int]string{}, silences: map[int]silence{}}
}

func (f *failures) noteAnswer() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answeredAt, f.since = time.Now(), time.Time{}
	clear(f.problems)
	clear(f.silences)
}

// noteFailure reports whether the client must now warn that it reaches no node.
func (f *failures) noteFailure(node int, problem string) (mustWarn bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.problems[node], f.silences[node] = problem, silence{countedTo: time.Now()}
	if f.since.IsZero() {
		f.since = time.Now()
	}
	for _, it := range f.members.inUse() {
		if f.problems[it] == "" {
			return false
		}
	}
	if time.Since(f.since) < minOutage || time.Since(f.warnedAt) < warningInterval {
		return false
	}
	f.warnedAt = time.Now()
	return true
}

// noteSilence records that a caller has left before an answer that was due at some time. It returns the silence of
// the node.
func (f *failures) noteSilence(node int, due time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.silences[node]
	s.sum += max(0, min(time.Since(due), time.Since(s.countedTo), time.Since(f.answeredAt)))
	s.countedTo = time.Now()
	f.silences[node] = s
	return s.sum
}

// sinceAnswer is very long if no node has ever answered.
func (f *failures) sinceAnswer() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Since(f.answeredAt)
}

// String names each node that has failed or is silent, with its problem.
func (f *failures) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var parts []string
	for _, node := range slices.Sorted(maps.Keys(f.silences)) {
		problem := f.problems[node]
		if problem == "" && f.silences[node].sum > 0 {
			problem = "no answer yet"
		}
		if problem != "" {
			parts = append(parts, f.members.url(node)+": "+problem)
		}
	}
	return strings.Join(parts, "; ")
}
