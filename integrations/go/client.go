package holdfast

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
)

// Client takes locks in one cluster. Use one client for the whole program.
type Client struct {
	nodes        *nodes
	holds        holds
	tasks        tasks
	lateRequests chan struct{}   // has an element for each one that is being sent
	life         context.Context // ends with ErrClosed
	endLife      context.CancelCauseFunc
	closing      sync.Once
	afterGrant   func(*Held) // only in the double
}

// New checks the configuration and returns a client. It contacts no node yet.
func New(config Config) (*Client, error) {
	s, err := config.complete()
	if err != nil {
		return nil, err
	}
	return newClient(s, nil), nil
}

// newClient uses the network, unless a test gives it a transport.
func newClient(s settings, transport transportMaker) *Client {
	c := &Client{lateRequests: make(chan struct{}, maxLateRequests)}
	c.life, c.endLife = context.WithCancelCause(context.Background())
	c.nodes = newNodes(c, s, transport)
	c.holds = holds{client: c, all: map[*Held]*renewer{}, renewers: map[int]*renewer{}}
	return c
}

// Close ends all waits, reports all locks as lost, releases those of Lock and LockAll, and stops the goroutines of the
// client. If no node answers, that takes about Config.Timeout. It does not wait for work under WithLock or Lead: such a
// lock stays taken until the work returns, but at most for its TTL. The result is always nil.
func (c *Client) Close() error {
	c.closing.Do(func() {
		all := c.holds.close()
		for _, h := range all {
			h.loseByClose()
		}
		c.endLife(ErrClosed)
		for _, h := range all {
			if !h.hasWork {
				c.tasks.start(func() { h.releasing.Do(h.startRelease) })
			}
		}
		c.tasks.wait()
		c.nodes.calls.closeIdleConnections()
		c.nodes.events.closeIdleConnections()
		c.holds.closeIdleConnections()
	})
	return nil
}

// begin registers a call. The context also ends when the client is closed, and Close waits until end is called.
func (c *Client) begin(ctx context.Context) (_ context.Context, end func()) {
	c.tasks.begin()
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.life, func() { cancel(ErrClosed) })
	if c.life.Err() != nil {
		cancel(ErrClosed)
	}
	return ctx, func() {
		stop()
		cancel(nil)
		c.tasks.end()
	}
}

// warn logs in another goroutine, so that a blocked log delays no renewal (I11).
func (c *Client) warn(message string, attributes ...any) {
	log := func() { cmp.Or(c.nodes.config.Logger, slog.Default()).Warn("holdfast: "+message, attributes...) }
	if c.life.Err() != nil {
		log()
	} else {
		c.tasks.start(log)
	}
}
