package holdfast

import (
	"context"
	"net/url"
	"slices"
	"sync"
	"time"

	"holdfast/internal/hook"
)

const (
	maxWaitBesideKept = 20 * time.Second // the other clients have the same limit
	maxCommitPoll     = 50 * time.Millisecond
	maxRollBackWait   = 50 * time.Millisecond
)

// keptLocks has, for each *Held that only lasts for a transaction, the time.Time of its release. It belongs to the
// process, because a transaction can use several clients.
var keptLocks sync.Map

// noteTransaction is called after a guarded write.
func (h *Held) noteTransaction(transaction hook.Transaction) {
	if _, isKnown := h.transactions.LoadOrStore(transaction, nil); !isKnown {
		h.hasOpenTransaction()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ended != nil {
		h.preventCommits()
	}
}

// hasOpenTransaction also forgets the transactions that have ended.
func (h *Held) hasOpenTransaction() (found bool) {
	for transaction := range h.transactions.Range {
		if transaction.(hook.Transaction).IsOpen() {
			found = true
		} else {
			h.transactions.Delete(transaction)
		}
	}
	return found
}

// preventCommits waits only briefly, because a rollback waits for the running statement. database/sql refuses the
// commit as soon as the rollback has begun.
func (h *Held) preventCommits() {
	var ends []chan struct{}
	for transaction := range h.transactions.Range {
		h.transactions.Delete(transaction)
		done := make(chan struct{})
		ends = append(ends, done)
		go func() {
			defer close(done)
			transaction.(hook.Transaction).PreventCommit()
		}()
	}
	deadline := time.Now().Add(maxRollBackWait)
	for _, done := range ends {
		select {
		case <-done:
		case <-time.After(time.Until(deadline)):
		}
	}
}

// keep ends the lock only for the program, if the transaction of a guarded write is open.
func (h *Held) keep() bool {
	if !h.hasOpenTransaction() || h.Err() != nil {
		return false
	}
	client, released := h.request.client, newError(ErrReleased, "RELEASED", "%s was released", h.request.title)
	h.mu.Lock()
	h.left = released
	h.mu.Unlock()
	h.endLock(released)
	h.cancel(released)
	close(h.released)
	keptLocks.Store(h, time.Now())
	client.tasks.start(func() {
		for pause := time.Millisecond; h.hasOpenTransaction(); pause = min(2*pause, maxCommitPoll) {
			time.Sleep(pause)
		}
		keptLocks.Delete(h)
		h.free(func() {})
	})
	return true
}

// checkWait fails a long wait for which the transaction of a kept lock can be waiting, which no client can see. A
// campaign in another election is expected to wait for long.
func (r *request) checkWait(ctx context.Context, start time.Time) *Error {
	if time.Since(start) < maxWaitBesideKept {
		return nil
	}
	for held, value := range keptLocks.Range {
		kept, since := held.(*Held).request, value.(time.Time)
		isSame := slices.ContainsFunc(kept.names, func(it string) bool { return slices.Contains(r.names, it) })
		if time.Since(since) >= maxWaitBesideKept && (isSame || since.Before(start) && !r.isCampaign && kept.isWanted(ctx)) {
			return newError(ErrNotAcquired, "DEADLOCK", "%s was not granted: the call has waited for %.0f s while this process"+
				" keeps %s for the open transaction of a guarded write, which may wait for the call. Commit inside the lock",
				r.title, maxWaitBesideKept.Seconds(), kept.title)
		}
	}
	return nil
}

// isWanted reports whether a call waits for a kept lock. Otherwise a wait for another one is part of no cycle.
func (r *request) isWanted(ctx context.Context) bool {
	return slices.ContainsFunc(r.names, func(name string) bool {
		result, err := r.client.read(ctx, "lock", url.Values{"name": {name}})
		return err == nil && result.Lock != nil && result.Lock.WaiterCount > 0
	})
}
