package holdfast

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	minOutage       = 2 * time.Second // a shorter one, such as an election, is not logged
	warningInterval = 30 * time.Second
	silent          = "no answer yet"
)

// failures has what the calls of a client have found since a node has last answered one of them. It outlives each
// caller, so many short calls learn as much as a long one.
type failures struct {
	mu         sync.Mutex
	answeredAt time.Time
	problems   map[string]string // by endpoint
	endpoints  []string          // in the order of their first failure
	since      time.Time
	warnedAt   time.Time
}

func (f *failures) noteAnswer() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answeredAt, f.problems = time.Now(), nil
}

func (f *failures) noteFailure(endpoint, problem string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.put(endpoint, problem)
}

func (f *failures) put(endpoint, problem string) {
	if len(f.problems) == 0 {
		f.since, f.problems, f.endpoints = time.Now(), map[string]string{}, nil
	}
	if !slices.Contains(f.endpoints, endpoint) {
		f.endpoints = append(f.endpoints, endpoint)
	}
	f.problems[endpoint] = problem
}

// noteSilence records that a caller has stopped waiting for a node, and reports whether that node is silent. A node is
// silent if the response was already due and the client has received no response since that time.
func (f *failures) noteSilence(endpoint string, due time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	isSilent := time.Since(due) >= 0 && !f.answeredAt.After(due)
	if isSilent && f.problems[endpoint] == "" {
		f.put(endpoint, silent)
	}
	return isSilent
}

// noteStatus records that an address has won a search, so that it no longer counts as silent. Other problems of the
// address stay, because a successful status request does not show that calls succeed there.
func (f *failures) noteStatus(endpoint string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.problems[endpoint] == silent {
		delete(f.problems, endpoint)
	}
}

// takesWarning reports whether the client must now warn that it reaches none of its addresses.
func (f *failures) takesWarning(all []address) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.ContainsFunc(all, func(it address) bool { return f.problems[it.url] == "" }) ||
		time.Since(f.since) < minOutage || time.Since(f.warnedAt) < warningInterval {
		return false
	}
	f.warnedAt = time.Now()
	return true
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
	for _, endpoint := range f.endpoints {
		if problem := f.problems[endpoint]; problem != "" {
			parts = append(parts, endpoint+": "+problem)
		}
	}
	return strings.Join(parts, "; ")
}

func (f *failures) noNodeAnswers(lastProblem string) *Error {
	details := cmp.Or(f.String(), lastProblem, "timed out")
	err := newError(ErrUnavailable, "UNAVAILABLE", "no node answers (%s)", details)
	err.NodeFailures = details
	return err
}
