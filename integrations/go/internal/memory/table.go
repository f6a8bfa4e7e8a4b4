// Package memory is a cluster in memory, behind the part of the HTTP API that the client uses.
package memory

import (
	"slices"
	"sync"
	"time"

	"holdfast/internal/wire"
)

// Table has the rules of locks: modes, queues in order of arrival, sets, leases and revocations. It has no goroutine.
// Time is applied when a request arrives, and waiting requests wake up for the next deadline.
type Table struct {
	mu      sync.Mutex
	entries []*entry // holders and waiters, in order of arrival
	byTag   map[string]*entry
	index   int64 // grows with each change; a token is the index of its grant
	changed chan struct{}
}

// entry is one request for locks, whose terms are the same for all its names.
type entry struct {
	owner, label string
	names        []string
	terms        wire.Terms
	token        int64 // 0 while it waits
	expires      time.Time
	waitEnds     time.Time // zero without a limit
	graceEnds    time.Time // zero without a revocation
	reason       string    // of the revocation
	isDoomed     bool      // its holder is told that it has ended, but others do not get the locks yet
	result       *wire.Answer
}

// NewTable returns a table without locks.
func NewTable() *Table {
	return &Table{byTag: map[string]*entry{}, changed: make(chan struct{})}
}

// Count returns the numbers of holders and waiters of a lock.
func (t *Table) Count(name string) (holders, waiters int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	return t.count(name)
}

func (t *Table) count(name string) (holders, waiters int) {
	holders = len(t.holders(name))
	for _, e := range t.entries {
		if slices.Contains(e.names, name) {
			waiters++
		}
	}
	return holders, waiters - holders
}

// State says whether an owner still has a hold, and whether that hold is being revoked.
func (t *Table) State(owner string, token int64) (isHeld bool, revocation *wire.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	if e := t.find(owner, token); e != nil {
		return true, e.hold(e.names[0]).Notice
	}
	return false, nil
}

// End ends all holds of a lock, and reports whether there were any. Others get it only after tellHolders has returned.
func (t *Table) End(name string, tellHolders func()) bool {
	t.mu.Lock()
	t.advance()
	holders := t.holders(name)
	for _, e := range holders {
		e.isDoomed = true
	}
	t.mu.Unlock()
	tellHolders()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range holders {
		t.end(e, "EXPIRED")
	}
	t.advance()
	return len(holders) > 0
}

// Revoke starts or shortens the grace period of all holds of a lock, and reports whether there were any.
func (t *Table) Revoke(name string, grace time.Duration, reason string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	holders := t.holders(name)
	for _, e := range holders {
		if end := time.Now().Add(grace); e.graceEnds.IsZero() || end.Before(e.graceEnds) {
			e.graceEnds, e.reason = end, reason
		}
	}
	t.noteChange()
	return len(holders) > 0
}

func (t *Table) holders(name string) (found []*entry) {
	for _, e := range t.entries {
		if e.token != 0 && slices.Contains(e.names, name) {
			found = append(found, e)
		}
	}
	return found
}

// advance ends what is due, and grants what is free.
func (t *Table) advance() {
	for _, e := range slices.Clone(t.entries) {
		if end, how := e.deadline(); !time.Now().Before(end) {
			t.end(e, how)
		}
	}
	for _, e := range t.entries {
		if e.token == 0 && t.blocker(e) == nil {
			t.noteChange()
			e.token = t.index
		}
	}
}

func (e *entry) deadline() (end time.Time, how string) {
	switch {
	case e.token == 0 && !e.waitEnds.IsZero() && e.waitEnds.Before(e.expires):
		return e.waitEnds, "TIMED_OUT"
	case !e.graceEnds.IsZero() && e.graceEnds.Before(e.expires):
		return e.graceEnds, "REVOKED"
	}
	return e.expires, "EXPIRED"
}

// blocker returns a holder or an earlier waiter for which an entry has to wait.
func (t *Table) blocker(e *entry) *entry {
	for _, name := range e.names {
		permits := e.terms.Permits
		for _, other := range t.entries {
			if other == e {
				break
			}
			if !slices.Contains(other.names, name) {
				continue
			}
			permits += other.terms.Permits
			fits := e.terms.Mode != wire.Exclusive && e.terms.Mode == other.terms.Mode && permits <= e.terms.Capacity
			if other.token == 0 || !fits {
				return other
			}
		}
	}
	return nil
}

// otherKind refuses an entry if one of its names is in use with another capacity.
func (t *Table) otherKind(e *entry) *wire.Refusal {
	for _, other := range t.entries {
		for _, name := range e.names {
			if other.terms.Capacity != e.terms.Capacity && slices.Contains(other.names, name) {
				return &wire.Refusal{Reason: "OTHER_KIND", Name: name, Capacity: other.terms.Capacity}
			}
		}
	}
	return nil
}

func (t *Table) end(e *entry, how string) {
	if e.result == nil {
		e.result = &wire.Answer{Ended: &wire.Ended{How: how}}
		t.entries = slices.DeleteFunc(t.entries, func(it *entry) bool { return it == e })
		t.noteChange()
	}
}

func (t *Table) noteChange() {
	t.index++
	close(t.changed)
	t.changed = make(chan struct{})
}

func (e *entry) hold(name string) wire.Hold {
	hold := wire.Hold{Name: name, Token: e.token, OwnerLabel: e.label, Terms: e.terms}
	if !e.graceEnds.IsZero() {
		hold.Notice = &wire.Notice{RemainingMillis: time.Until(e.graceEnds).Milliseconds(), Reason: e.reason}
	}
	return hold
}

func (e *entry) grant() *wire.Hold {
	grant := e.hold(e.names[0])
	if len(e.names) > 1 {
		for _, name := range e.names {
			grant.Holds = append(grant.Holds, e.hold(name))
		}
	}
	return &grant
}
