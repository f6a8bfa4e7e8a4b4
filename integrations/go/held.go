package holdfast

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/internal/hook"
	"holdfast/internal/wire"
)

// Held is one grant of a lock, or of several that were taken together. It is renewed until it is released or lost.
type Held struct {
	request  *request
	token    int64
	cluster  string
	hasWork  bool // a function of the program runs under it, and only the end of that function releases it
	ctx      context.Context
	cancel   context.CancelCauseFunc
	lockCtx  context.Context
	endLock  context.CancelCauseFunc
	revoking chan struct{}
	granted  instant
	renewal  renewalState
	endSpan  func(loss error) // nil unless the program traces its locks

	mu           sync.Mutex
	renewed      instant       // when the last successful request was sent
	usable       time.Duration // counted from then
	progressedAt time.Time
	notice       *wire.Notice
	timer        *time.Timer
	ended        *Error
	loss         *Error // the result of the release

	releasing sync.Once
	released  chan struct{} // is closed when the release has ended
}

func newHeld(ctx context.Context, r *request, grant *answer, hasWork bool) *Held {
	h := &Held{request: r, token: grant.Granted.Token, cluster: grant.cluster, hasWork: hasWork,
		revoking: make(chan struct{}), released: make(chan struct{}), granted: now(), progressedAt: time.Now()}
	if observer := hook.Observing.Load(); observer != nil {
		h.endSpan = (*observer).BeginHold(ctx, r.names, h.token)
	}
	lockCtx, endLock := context.WithCancelCause(context.WithoutCancel(ctx))
	h.lockCtx, h.endLock = heldContext{lockCtx, h}, endLock
	h.ctx, h.cancel = h.lockCtx, endLock
	if hasWork {
		ctx, h.cancel = context.WithCancelCause(ctx)
		h.ctx = heldContext{ctx, h}
	}
	notice := grant.Granted.Notice
	for _, hold := range grant.Granted.Holds {
		notice = earlier(notice, hold.Notice)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.timer = time.AfterFunc(unlimited, h.checkDeadline)
	h.extendLocked(grant.sent, notice)
	return h
}

// Token returns the fencing token. Each later grant has a greater one. Pass it to everything that the lock protects.
func (h *Held) Token() int64 { return h.token }

// Context returns a context that is cancelled when the lock is lost or released. Its cause is then that of [Held.Err].
// Under WithLock and Lead, it is the context that the work receives, so it also ends with that of the caller.
func (h *Held) Context() context.Context { return h.ctx }

// LockContext is like [Held.Context], but ends only with the lock, and never with the context of the caller. Use it for
// work that must finish after that context has ended, for example after SIGTERM.
func (h *Held) LockContext() context.Context { return h.lockCtx }

// Err returns nil while the lock is certainly held, and afterwards an error that matches [ErrLost] or [ErrReleased].
// It reads only the clock, so it is also right just after a freeze. Call it before a step that cannot be fenced.
func (h *Held) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.remainingLocked()
	return asError(h.ended)
}

// Remaining returns how long the lock is certainly held if no further renewal succeeds.
func (h *Held) Remaining() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.remainingLocked()
}

// Revoking returns a channel that is closed when a renewal reports that an operator revokes the lock. The lock is
// still held during the grace period: finish the work, and release it. A revocation without a grace period is a loss.
func (h *Held) Revoking() <-chan struct{} { return h.revoking }

// Revocation returns why and by whom the lock is revoked, after the channel of [Held.Revoking] was closed.
func (h *Held) Revocation() (reason, by string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.notice == nil {
		return "", ""
	}
	return h.notice.Reason, h.notice.By
}

// ReportProgress says that the work continues. Only a lock with the option [ProgressWithin] needs it.
func (h *Held) ReportProgress() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.progressedAt = time.Now()
}

// Release cancels the context of the lock, and then frees the lock, even if all contexts have ended. It fails with
// [ErrLost] if the lock was lost before. If no node answers within Config.Timeout, it logs a warning, and the lock
// expires. Further calls return the same result.
func (h *Held) Release() error { return h.ReleaseContext(context.Background()) }

// ReleaseContext is like [Held.Release], but returns at most a second after ctx has ended. The client then continues
// the release in the background, and [Client.Close] waits for it.
func (h *Held) ReleaseContext(ctx context.Context) error {
	h.releasing.Do(h.startRelease)
	awaitBriefly(ctx, h.released)
	h.mu.Lock()
	defer h.mu.Unlock()
	return asError(h.loss)
}

// startRelease ends the lock, and tells the cluster in the background.
func (h *Held) startRelease() {
	r := h.request
	h.mu.Lock()
	h.remainingLocked()
	loss := h.ended
	h.loss = loss
	h.endLocked(newError(ErrReleased, "RELEASED", "%s was released", r.title))
	h.mu.Unlock()
	r.client.tasks.start(func() {
		defer close(h.released)
		// A lost lock can still be taken in the cluster, for example after MaxHold or as the rest of a set.
		if result, err := r.release(h.token); loss == nil && err == nil && result.NotHeld != nil {
			h.mu.Lock()
			h.loss = h.lost("the cluster has ended it")
			h.mu.Unlock()
		}
		r.client.holds.remove(h)
		if h.endSpan != nil && loss == nil {
			// Reading h.loss needs no mutex here, because only this goroutine still writes it.
			h.endSpan(asError(h.loss))
		}
	})
}

// remainingLocked ends the hold if its time has passed. Each answer about the hold begins here (I10).
func (h *Held) remainingLocked() time.Duration {
	if h.ended != nil {
		return 0
	}
	r := h.request
	ofLease, ofMaxHold := h.usable-h.renewed.elapsed(), r.maxHold-h.granted.elapsed()
	switch {
	case h.cluster != "" && h.cluster != r.client.nodes.cluster().id:
		h.loseLocked(h.lost("its cluster was restored from a backup"))
	case ofMaxHold <= 0:
		h.loseLocked(h.lost(fmt.Sprintf("it was held for longer than MaxHold (%v)", r.maxHold)))
	case ofLease > 0:
		return min(ofLease, ofMaxHold)
	case h.notice != nil && h.usable < usableTime(r.ttl):
		h.loseLocked(h.lost(fmt.Sprintf("it was revoked (%s)", h.notice.Reason)))
	case !h.isActiveLocked():
		h.loseLocked(h.lost(fmt.Sprintf("its holder reported no progress within %v", r.progressWithin)))
	default:
		h.loseLocked(h.lost("its lease was not renewed in time"))
	}
	return 0
}

// checkDeadline ends the hold, or sets the timer for its deadline.
func (h *Held) checkDeadline() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.checkDeadlineLocked()
}

func (h *Held) checkDeadlineLocked() {
	if left := h.remainingLocked(); left > 0 {
		h.timer.Reset(left)
	}
}

func (h *Held) isActiveLocked() bool { return time.Since(h.progressedAt) <= h.request.progressWithin }

// wantsRenewal reports whether the lock is held, and whether its work has made progress.
func (h *Held) wantsRenewal() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.remainingLocked() > 0 && h.isActiveLocked()
}

// extend takes the answer to a renewal. An answer after the deadline does not bring the lock back.
func (h *Held) extend(sent instant, notice *wire.Notice) {
	h.mu.Lock()
	defer h.mu.Unlock()
	// Two renewals can overtake each other. One that does not know of a revocation must not undo it.
	isFirstNotice := notice != nil && h.notice == nil
	isNewest := !sent.monotonic.Before(h.renewed.monotonic) && (notice != nil || h.notice == nil)
	if h.remainingLocked() > 0 && (isFirstNotice || isNewest) {
		h.extendLocked(sent, notice)
	}
}

func (h *Held) extendLocked(sent instant, notice *wire.Notice) {
	granted := h.request.ttl
	if notice != nil {
		granted = min(granted, time.Duration(notice.RemainingMillis)*time.Millisecond)
		if h.notice == nil {
			close(h.revoking)
		}
		h.notice = notice
	}
	h.renewed, h.usable = sent, usableTime(granted)
	h.checkDeadlineLocked()
}

// earlier returns the notice whose grace period ends first.
func earlier(a, b *wire.Notice) *wire.Notice {
	if a == nil || b != nil && b.RemainingMillis < a.RemainingMillis {
		return b
	}
	return a
}

func (h *Held) lost(cause string) *Error {
	return newError(ErrLost, "LOST", "%s was lost: %s", h.request.title, cause)
}

func (h *Held) lose(loss *Error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.remainingLocked() > 0 {
		h.loseLocked(loss)
	}
}

func (h *Held) loseByClose() {
	loss := h.lost("the client was closed")
	loss.Err = errors.Join(ErrLost, ErrClosed)
	h.lose(loss)
}

func (h *Held) loseLocked(loss *Error) {
	isFirstEnd := h.ended == nil
	h.endLocked(loss)
	h.request.client.holds.remove(h)
	if h.endSpan != nil && isFirstEnd {
		h.request.client.tasks.start(func() { h.endSpan(loss) })
	}
}

func (h *Held) endLocked(cause *Error) {
	if h.ended == nil {
		h.ended = cause
		h.timer.Stop()
		h.endLock(cause)
		h.cancel(cause)
	}
}

// heldContext reads the clock before it answers. After a freeze, the work can run before the timer of the lock.
type heldContext struct {
	context.Context
	held *Held
}

func (c heldContext) Done() <-chan struct{} {
	c.held.Remaining()
	return c.Context.Done()
}

func (c heldContext) Err() error {
	c.held.Remaining()
	return c.Context.Err()
}

// Value is how context.Cause finds the cause.
func (c heldContext) Value(key any) any {
	c.held.Remaining()
	return c.Context.Value(key)
}
