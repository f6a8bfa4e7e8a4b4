package holdfast

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
)

// WithLock waits for a lock, runs work, and releases the lock when work returns or panics. The context of work ends
// when the lock is lost or ctx ends. The end of ctx does not release the lock; only the return of work does.
//
// The result is that of work, or an [*Error] if work did not run. If the lock was lost, the result also matches
// [ErrLost], even if work returned nil. That does not undo what work has done.
//
// If ctx has a deadline, the wait ends shortly before it, so that a grant can still be used. After the end of ctx, the
// call waits at most a second for the answer to its release, and the client then continues in the background.
func (c *Client) WithLock(
	ctx context.Context, name string, work func(context.Context, *Held) error, opts ...Option,
) error {
	return c.WithLockAll(ctx, []string{name}, work, opts...)
}

// WithLockAll is like [Client.WithLock] for several locks; see [Client.LockAll].
func (c *Client) WithLockAll(
	ctx context.Context, names []string, work func(context.Context, *Held) error, opts ...Option,
) error {
	o, err := parseOptions(opts, "WithLock")
	if err != nil {
		return err
	}
	held, err := c.hold(ctx, names, o, true)
	if err != nil {
		return err
	}
	return held.run(ctx, work)
}

// Lock waits for a lock, which the caller must release. ctx limits only the wait: do the work with [Held.Context],
// which has the values of ctx but does not end with it.
func (c *Client) Lock(ctx context.Context, name string, opts ...Option) (*Held, error) {
	return c.LockAll(ctx, []string{name}, opts...)
}

// LockAll is like [Client.Lock], but takes all of up to 128 locks or none. They have one token, and are lost together.
// Such calls cannot deadlock each other, as nested calls can. If an operator ends one of the locks without a grace
// period, the next renewal reports the loss, but a release before it does not.
func (c *Client) LockAll(ctx context.Context, names []string, opts ...Option) (*Held, error) {
	o, err := parseOptions(opts, "Lock")
	if err != nil {
		return nil, err
	}
	held, err := c.hold(ctx, names, o, false)
	return held, asError(err)
}

// IsCurrent asks the cluster whether a token is that of a current holder. The answer can be out of date when it
// arrives, so it does not replace a guard.
func (c *Client) IsCurrent(ctx context.Context, name string, token int64) (bool, error) {
	result, err := c.read(ctx, "lock/check", url.Values{"name": {name}, "token": {strconv.FormatInt(token, 10)}})
	return err == nil && result.Current != nil, asError(err)
}

func (c *Client) read(ctx context.Context, path string, query url.Values) (*answer, *Error) {
	if err := checkText("name", query.Get("name")); err != nil {
		return nil, err
	}
	ctx, end := c.begin(ctx)
	defer end()
	t := turn{timeout: c.nodes.config.Timeout, maxWait: unlimited}
	result, err := c.nodes.sendInTurn(ctx, path+"?"+query.Encode(), nil, t)
	if err != nil {
		return nil, c.nodes.explain(err, "an answer about "+query.Get("name"), "")
	}
	return result, nil
}

// hold takes a lock and starts its renewals.
func (c *Client) hold(ctx context.Context, names []string, o options, hasWork bool) (*Held, *Error) {
	r, err := c.newRequest(names, o)
	if err != nil {
		return nil, err
	}
	waiting, end := c.begin(ctx)
	defer end()
	var held *Held
	isRenewed := false
	if err := r.acquire(waiting, func(grant *answer) {
		held = newHeld(ctx, r, grant, hasWork)
		isRenewed = c.holds.add(held, grant.sent)
	}); err != nil {
		return nil, err
	}
	if !isRenewed {
		held.Release()
		return nil, closedError()
	}
	if c.afterGrant != nil {
		c.afterGrant(held)
	}
	return held, nil
}

// run runs work and releases the lock.
func (h *Held) run(ctx context.Context, work func(context.Context, *Held) error) (err error) {
	defer func() {
		loss := h.ReleaseContext(ctx)
		if err == nil {
			err = loss
		} else if loss != nil && !errors.Is(err, loss) {
			err = fmt.Errorf("%w; the work returned: %w", loss, err)
		}
	}()
	if err := h.Err(); err != nil {
		return err
	}
	return work(h.ctx, h)
}
