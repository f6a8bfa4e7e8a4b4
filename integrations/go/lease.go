package holdfast

import (
	"context"
	"sync"
	"time"
)

// Lease is a lock for a fixed time. It is not renewed, and it outlives the program unless it is released.
type Lease struct {
	request *request
	token   int64

	mu      sync.Mutex
	release *leaseRelease // while one runs, and after one was answered
}

type leaseRelease struct {
	done chan struct{}
	err  *Error
}

// TryLease takes a lock for ttl, and returns its fencing token. The lock is neither renewed nor released, so it
// outlives the program. Count ttl from before the call, because the answer can be slow. If the lock is taken, the call
// fails with [ErrNotAcquired]. The options TTL, MaxWait, MaxHold and ProgressWithin are refused.
func (c *Client) TryLease(ctx context.Context, name string, ttl time.Duration, opts ...Option) (token int64, _ error) {
	lease, err := c.lease(ctx, "TryLease", name, ttl, opts)
	if err != nil {
		return 0, err
	}
	return lease.token, nil
}

// TakeLease is like [Client.TryLease], but the program can give the lease back, for example if its job has failed.
func (c *Client) TakeLease(ctx context.Context, name string, ttl time.Duration, opts ...Option) (*Lease, error) {
	lease, err := c.lease(ctx, "TakeLease", name, ttl, opts)
	return lease, asError(err)
}

func (c *Client) lease(ctx context.Context, method, name string, ttl time.Duration, opts []Option) (*Lease, *Error) {
	o, err := parseOptions(opts, method, "TTL", "MaxWait", "MaxHold", "ProgressWithin")
	if err == nil {
		err = TTL(ttl).apply(&o)
	}
	if err != nil {
		return nil, err
	}
	o.maxWait = 0
	r, err := c.newRequest([]string{name}, o)
	if err != nil {
		return nil, err
	}
	ctx, end := c.begin(ctx)
	defer end()
	var grant *answer
	if err := r.acquire(ctx, func(it *answer) { grant = it }); err != nil {
		return nil, err
	}
	return &Lease{request: r, token: grant.Granted.Token}, nil
}

// Token returns the fencing token.
func (l *Lease) Token() int64 { return l.token }

// Release gives the lease back. It never affects a later holder. It returns nil if the lock is free of this lease, also
// if that had expired. After an error, the lease can remain, and a further call tries again.
//
// The request is sent even if ctx has ended, which is often why a job has failed. The call returns at most a second
// after that end, and the client then continues in the background.
func (l *Lease) Release(ctx context.Context) error {
	release := l.startRelease()
	if !awaitBriefly(ctx, release.done) {
		err := l.request.client.nodes.explain(cancelled(ctx), "the release of "+l.request.title, "")
		err.MayHaveHappened = true
		return err
	}
	return asError(release.err)
}

func (l *Lease) startRelease() *leaseRelease {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.release == nil {
		release := &leaseRelease{done: make(chan struct{})}
		l.release = release
		l.request.client.tasks.start(func() {
			defer close(release.done)
			if _, release.err = l.request.release(l.token); release.err != nil {
				l.mu.Lock()
				defer l.mu.Unlock()
				l.release = nil
			}
		})
	}
	return l.release
}
