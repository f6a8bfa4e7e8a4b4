package holdfast

import (
	"cmp"
	"context"
	"time"

	"holdfast/internal/hook"
	"holdfast/internal/wire"
)

// acquisition is one call that takes a lock, as a series of steps with one request each.
type acquisition struct {
	*request
	nodes      *nodes
	start, end time.Time     // of the wait that the options allow
	deadline   time.Time     // of the context; zero without one
	body       *wire.Request // all its copies have the same tag
	isQueued   bool          // the cluster has a waiter or a hold for the tag
	hasWaited  bool          // the call has been in the queue, perhaps with an earlier tag
	isCutShort bool          // the wait for the tag ends before that of the options, because of the deadline
	holder     string
	queue      *localQueue // nil if the call does not wait
	place      place
	observed   hook.Wait // nil unless the program traces its locks
}

// acquire passes the answer with the grant to keep. After an error, the request is neither in a queue nor granted,
// unless the error says that it may have happened.
//
// The span of the wait ends after keep has returned, because an exporter can block, and keep starts the renewals.
func (r *request) acquire(ctx context.Context, keep func(grant *answer)) *Error {
	start := time.Now()
	a := &acquisition{request: r, nodes: r.client.nodes, start: start, end: start.Add(r.maxWait), body: r.acquireBody()}
	a.deadline, _ = ctx.Deadline()
	if observer := hook.Observing.Load(); observer != nil {
		a.observed = (*observer).BeginWait(ctx, r.names)
		a.body.Traceparent = a.observed.Traceparent()
	}
	grant, err := a.run(ctx)
	if err == nil {
		keep(grant)
		if a.observed != nil {
			a.observed.Granted(grant.Granted.Token)
		}
		return nil
	}
	if a.observed != nil {
		a.observed.Failed(err.Reason, err)
	}
	// The wait ends a little before the deadline, but the caller expects the error of its context or of MaxWait.
	if err.Reason == "TIMED_OUT" && a.isCutShort && time.Until(a.end) > 0 && !sleep(ctx, time.Until(a.end)) {
		err = cancelled(ctx)
	}
	return a.nodes.explain(err, r.title, a.knownHolder())
}

func (a *acquisition) run(ctx context.Context) (*answer, *Error) {
	if a.maxWait > 0 {
		var leave func()
		a.queue, a.place, leave = a.nodes.limit.awaitPlace(ctx, a.title, a.left())
		defer leave()
	}
	for {
		grant, err := a.step(ctx)
		if err == nil && ctx.Err() != nil {
			err = cancelled(ctx)
		}
		if err != nil {
			if a.body.Tag != nil && (a.isQueued || err.MayHaveHappened) {
				err.MayHaveHappened = !a.abandonInTime()
			}
			return nil, err
		}
		if grant != nil {
			return grant, nil
		}
	}
}

// abandonInTime waits only briefly until the call has left the queue. The client continues after that.
func (a *acquisition) abandonInTime() bool {
	confirmed := make(chan bool, 1)
	a.client.tasks.start(func() { confirmed <- a.abandon(a.body.Tag) })
	select {
	case ok := <-confirmed:
		return ok
	case <-time.After(maxLateReturn):
		return false
	}
}

// left is how long the cluster may still grant the lock. A grant to a caller that is leaving would keep it unused.
func (a *acquisition) left() time.Duration { return max(0, time.Until(a.lastGrant())) }

func (a *acquisition) lastGrant() time.Time {
	if !a.deadline.IsZero() {
		reserve := deadlineReserve(a.deadline.Sub(a.start), a.nodes.handOffTime())
		if last := a.deadline.Add(-reserve); last.Before(a.end) {
			return last
		}
	}
	return a.end
}

func (a *acquisition) noteHolder(label string) {
	if a.holder = cmp.Or(label, a.holder); a.queue != nil && label != "" {
		a.queue.holder.Store(&label)
	}
}

// knownHolder also knows the answers to other calls, because this one can have waited only in the process.
func (a *acquisition) knownHolder() string {
	if a.queue != nil {
		if label := a.queue.holder.Load(); label != nil {
			return *label
		}
	}
	return a.holder
}

func (a *acquisition) isOverdue() bool { return time.Since(a.end) > a.nodes.config.Timeout }

// step returns neither a grant nor an error if the call continues.
func (a *acquisition) step(ctx context.Context) (*answer, *Error) {
	becomesFirst := a.place
	if becomesFirst.isFirst() {
		becomesFirst = nil
	}
	result, wasOpen, err := a.ask(ctx)
	if err != nil {
		return nil, a.onError(ctx, err)
	}
	if a.observed != nil && result.HolderTraceparent != "" {
		a.observed.MetHolder(result.HolderTraceparent)
	}
	a.isQueued = result.Granted != nil || result.Waiting != nil
	switch {
	case result.Granted != nil:
		return a.onGranted(result)
	case result.Waiting != nil:
		a.noteHolder(result.Waiting.Holder.OwnerLabel)
		if !wasOpen && a.hasWaited {
			// The last poll follows the wait.
			a.nodes.limit.pausePolls(ctx, min(a.ttl/3, a.left()+pauseAfterError), becomesFirst)
		}
		a.hasWaited = true
		return nil, nil
	case result.NotGranted != nil:
		return nil, a.refusal(result.NotGranted)
	case result.Ended == nil:
		return nil, &Error{Reason: "REFUSED", MayHaveHappened: true,
			Message: "the answer about " + a.title + " has a result that this client does not know; update the client"}
	case result.Ended.How == "TIMED_OUT":
		return nil, a.timedOut()
	}
	return nil, a.startAgain() // this process was frozen or cut off, and has lost its place
}

// ask sends the request once a permit is free. If it may, it lets the node keep the request open until the grant.
func (a *acquisition) ask(ctx context.Context) (result *answer, wasOpen bool, err *Error) {
	timeout := a.nodes.config.Timeout
	var done func()
	if a.left() > 0 && a.hasWaited {
		done = a.nodes.limit.tryOpenWait(time.Since(a.start), a.place.isFirst())
	} else if a.left() > 0 {
		done = a.nodes.limit.tryOpenFirst()
	}
	open := time.Millisecond // with 0, the node would choose the time
	if wasOpen = done != nil; wasOpen {
		open = min(a.ttl/3, maxOpen) // the next request renews the place in the queue in time
		if !a.hasWaited {
			open = max(min(open, firstOpen, a.left()/2), time.Millisecond)
		} else if left := a.left(); left < open {
			open = min(open, left+openAfterWait)
		}
	} else {
		t := turn{timeout: timeout, maxWait: time.Until(a.end), isPoll: a.hasWaited && a.left() > 0}
		if a.maxWait == 0 {
			t.maxWait = unlimited
		}
		if timeout, done, err = a.nodes.limit.enter(ctx, t); err != nil {
			return nil, false, err
		}
	}
	defer done()
	if a.body.Tag == nil {
		if err := a.newTag(ctx, timeout); err != nil {
			return nil, wasOpen, err
		}
	}
	a.body.OpenMillis = open.Milliseconds()
	// After the long poll, another node must be reached within the TTL.
	answerTime := a.nodes.allowForDistance(min(max(a.ttl/5, minAttempt), attemptTime(a.nodes.config.Timeout)))
	result, err = a.nodes.send(ctx, call{path: a.path("acquire"), body: a.body, timeout: timeout,
		attempt: open + answerTime, open: max(0, min(open, a.left()-timeout))})
	return result, wasOpen, err
}

func (a *acquisition) newTag(ctx context.Context, timeout time.Duration) *Error {
	issuedAt, err := a.nodes.recentLeaseTime(ctx, timeout)
	if err != nil {
		return err
	}
	a.body.Tag = &wire.Tag{ID: newID(), IssuedAt: issuedAt}
	last := a.lastGrant()
	left := max(0, time.Until(last))
	a.isCutShort, a.body.WaitMillis = last.Before(a.end), (left + time.Millisecond - 1).Milliseconds()
	if left > maxDuration {
		a.body.WaitMillis = -1
	}
	return nil
}

func (a *acquisition) onError(ctx context.Context, err *Error) *Error {
	if err.Reason == "TOO_LATE" && !a.isOverdue() {
		a.body.Tag, a.isQueued = nil, false // it has no hold and no place, or it would have been recognized
	} else if err.Err != ErrUnavailable || !a.isQueued || time.Until(a.end) <= 0 {
		return err
	}
	sleep(ctx, withJitter(pauseAfterError))
	return nil
}

func (a *acquisition) onGranted(result *answer) (*answer, *Error) {
	if len(a.names) > 1 && len(result.Granted.Holds) < len(a.names) {
		// An operator has ended a lock of the set before its grant has arrived.
		if _, err := a.release(result.Granted.Token); err != nil {
			return nil, a.nodes.limit.silence()
		}
		return nil, a.startAgain()
	}
	if result.sent.elapsed() < a.ttl/2 {
		return result, nil
	}
	if a.isOverdue() {
		return nil, newError(ErrUnavailable, "UNAVAILABLE",
			"the answers about %s take more than half of its TTL of %v; raise the TTL", a.title, a.ttl)
	}
	return nil, nil // after a slow answer, the same request renews the lease or reports its end
}

func (a *acquisition) startAgain() *Error {
	a.body.Tag, a.isQueued = nil, false
	if a.left() == 0 {
		return a.timedOut()
	}
	return nil
}

func (a *acquisition) refusal(r *wire.Refusal) *Error {
	name := cmp.Or(r.Holder.Name, r.Name, a.title)
	switch {
	case r.Reason == "HELD" && a.maxWait == 0:
		err := newError(ErrNotAcquired, r.Reason, "%s is locked by %s", name, cmp.Or(r.Holder.OwnerLabel, "another client"))
		err.Holder = r.Holder.OwnerLabel
		return err
	case r.Reason == "HELD":
		a.noteHolder(r.Holder.OwnerLabel)
		return a.timedOut()
	case r.Reason == "OTHER_KIND" && r.Capacity > 0:
		return newError(nil, r.Reason, "%s is in use as a semaphore with capacity %d", name, r.Capacity)
	case r.Reason == "OTHER_KIND":
		return newError(nil, r.Reason, "%s is in use as a lock", name)
	}
	return newError(nil, r.Reason, "%s was refused: %s", name, r.Reason)
}

func (a *acquisition) timedOut() *Error {
	err := newError(ErrNotAcquired, "TIMED_OUT", "%s was not granted in time", a.title)
	if err.Holder = a.knownHolder(); err.Holder != "" {
		err.Message += "; it is locked by " + err.Holder
	}
	return err
}
