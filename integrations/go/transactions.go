package holdfast

import (
	"slices"
	"time"

	"holdfast/internal/hook"
)

const (
	maxWaitBesideKept = 20 * time.Second // the other clients have the same limit
	maxCommitPoll     = 50 * time.Millisecond
)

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
		if it, ok := transaction.(hook.Observable); ok && it.IsOpen() {
			found = true
		} else if ok {
			h.transactions.Delete(transaction)
		}
	}
	return found
}

// preventCommits does not wait, because a rollback waits for the running statement. database/sql refuses the commit as
// soon as the rollback has begun.
func (h *Held) preventCommits() {
	for transaction := range h.transactions.Range {
		if it, ok := transaction.(hook.Observable); ok {
			go it.RollBack()
		}
	}
}

// rollBackUnprotected ends the transactions that the lock cannot outlast. It must run in the goroutine of the program,
// because those of pgx are not thread safe.
func (h *Held) rollBackUnprotected() {
	isLost := h.Err() != nil
	for transaction := range h.transactions.Range {
		if _, ok := transaction.(hook.Observable); (isLost || !ok) && transaction.(hook.Transaction).RollBack() {
			h.mu.Lock()
			h.loss = newError(ErrInvalid, "USAGE", "the transaction of a guarded write was rolled back, because %s was"+
				" released before its commit; commit inside the lock", h.request.title)
			h.mu.Unlock()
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
	client.kept.Store(h, time.Now())
	client.tasks.start(func() {
		for pause := time.Millisecond; h.hasOpenTransaction(); pause = min(2*pause, maxCommitPoll) {
			time.Sleep(pause)
		}
		client.kept.Delete(h)
		h.free(func() {})
	})
	return true
}

// checkWait fails a long wait for which the transaction of a kept lock can be waiting, which no client can see.
func (r *request) checkWait(start time.Time) *Error {
	if time.Since(start) < maxWaitBesideKept {
		return nil
	}
	for held, value := range r.client.kept.Range {
		kept, since := held.(*Held).request, value.(time.Time)
		isWanted := slices.ContainsFunc(kept.names, func(it string) bool { return slices.Contains(r.names, it) })
		if time.Since(since) >= maxWaitBesideKept && (isWanted || since.Before(start)) {
			return newError(ErrNotAcquired, "DEADLOCK", "%s was not granted: the call has waited for %.0f s while this client"+
				" keeps %s for the open transaction of a guarded write, which may wait for the call. Commit inside the lock",
				r.title, maxWaitBesideKept.Seconds(), kept.title)
		}
	}
	return nil
}
