package holdfast

import (
	"cmp"
	"context"
	"time"

	"holdfast/internal/wire"
)

const (
	maxPollPause = time.Second
	// maxAbandonWait is how long a failed call waits until it has left the queue. The client continues after it.
	maxAbandonWait = time.Second
)

// acquisition is one call that takes a lock, as a series of steps with one request each.
type acquisition struct {
	*request
	nodes    *nodes
	end      time.Time
	body     *wire.Request // all its copies have the same tag
	isQueued bool          // the cluster has a waiter or a hold for the tag
	holder   string
	place    place // nil if the call does not wait
}

// acquire returns the answer with the grant. After an error, the request is neither in a queue nor granted, unless
// the error says that it may have happened.
func (r *request) acquire(ctx context.Context) (*answer, *Error) {
	a := &acquisition{request: r, nodes: r.client.nodes, end: time.Now().Add(r.maxWait), body: r.acquireBody()}
	if r.maxWait > 0 {
		var leave func()
		a.place, leave = a.nodes.limit.awaitPlace(ctx, r.title, r.maxWait)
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

func (a *acquisition) abandonInTime() bool {
	confirmed := make(chan bool, 1)
	a.client.tasks.start(func() { confirmed <- a.abandon(a.body.Tag) })
	select {
	case ok := <-confirmed:
		return ok
	case <-time.After(maxAbandonWait):
		return false
	}
}

func (a *acquisition) left() time.Duration { return max(0, time.Until(a.end)) }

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
	a.isQueued = result.Granted != nil || result.Waiting != nil
	switch {
	case result.Granted != nil:
		return a.onGranted(result)
	case result.Waiting != nil:
		a.holder = result.Waiting.Holder.OwnerLabel
		if !wasOpen {
			select {
			case <-time.After(min(maxPollPause, a.ttl/3, a.left()+pauseAfterError)): // the last poll follows the wait
			case <-becomesFirst:
			case <-ctx.Done():
			}
		}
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
	if a.left() > 0 {
		done = a.nodes.limit.tryOpenWait(a.place.isFirst())
	}
	open := time.Millisecond // with 0, the node would choose the time
	if wasOpen = done != nil; wasOpen {
		open = min(a.ttl/3, maxOpen) // the next request renews the place in the queue in time
		if !a.isQueued {
			open = max(min(open, a.left()/2), time.Millisecond) // only an answer before the end of the wait names the holder
		}
	} else {
		t := turn{timeout: timeout, maxWait: a.left()}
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
	a.body.WaitMillis = (a.left() + time.Millisecond - 1).Milliseconds()
	if a.left() > maxDuration {
		a.body.WaitMillis = -1
	}
	return nil
}

func (a *acquisition) onError(ctx context.Context, err *Error) *Error {
	if err.Reason == "TOO_LATE" && !a.isOverdue() {
		a.body.Tag, a.isQueued = nil, false // it has no hold and no place, or it would have been recognized
	} else if err.Err != ErrUnavailable || !a.isQueued || a.left() == 0 {
		return err
	}
	sleep(ctx, withJitter(pauseAfterError))
	return nil
}

func (a *acquisition) onGranted(result *answer) (*answer, *Error) {
	if len(a.names) > 1 && len(result.Granted.Holds) < len(a.names) {
		// An operator has ended a lock of the set before its grant has arrived.
		if a.release(result.Granted.Token) == nil {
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
		return newError(ErrNotAcquired, r.Reason, "%s is locked by %s", name, cmp.Or(r.Holder.OwnerLabel, "another client"))
	case r.Reason == "HELD":
		a.holder = r.Holder.OwnerLabel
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
	if a.holder != "" {
		err.Message += "; it is locked by " + a.holder
	}
	return err
}
