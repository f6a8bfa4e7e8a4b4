package holdfast

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"holdfast/internal/wire"
)

// request asks for one lock or several. It has an owner of its own, so its release never affects another request.
type request struct {
	options
	client *Client
	names  []string
	title  string
	owner  string
}

func (c *Client) newRequest(names []string, o options) (*request, *Error) {
	if len(names) == 0 {
		return nil, invalid("names is empty; it must contain at least one name")
	}
	for _, name := range names {
		if err := checkText("name", name); err != nil {
			return nil, err
		}
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return &request{options: o, client: c, names: names, title: strings.Join(names, ", "), owner: newID()}, nil
}

func newID() string {
	var id [16]byte
	rand.Read(id[:]) // it never fails
	return base64.StdEncoding.EncodeToString(id[:])
}

func (r *request) path(verb string) string {
	if len(r.names) == 1 {
		return "lock/" + verb
	}
	return "locks/" + verb
}

func (r *request) acquireBody() *wire.Request {
	body := &wire.Request{Owner: r.owner, OwnerLabel: cmp.Or(r.label, processName()), TTLMillis: r.ttl.Milliseconds()}
	if len(r.names) == 1 {
		body.Name, body.Terms = r.names[0], &r.terms
		return body
	}
	for _, name := range r.names {
		body.Wants = append(body.Wants, wire.Want{Name: name, Terms: r.terms})
	}
	return body
}

func (r *request) release(token int64) (*answer, *Error) {
	issuedAt, _ := r.client.nodes.leaseTime.recent()
	return r.end("release", &wire.Request{Token: token, Tag: &wire.Tag{ID: newID(), IssuedAt: issuedAt}})
}

// abandon leaves the queue, and releases the lock if it was granted. It reports whether the cluster has confirmed that.
func (r *request) abandon(tag *wire.Tag) bool {
	result, err := r.end("give-up", &wire.Request{Tag: tag})
	if err == nil && result.Granted != nil {
		_, err = r.release(result.Granted.Token)
	}
	return err == nil
}

// end sends a request that ends a hold or a wait. No context cancels it. If no node answers, it continues in
// the background.
func (r *request) end(verb string, body *wire.Request) (*answer, *Error) {
	if body.Owner = r.owner; len(r.names) == 1 {
		body.Name = r.names[0]
	} else {
		body.Names = r.names
	}
	c := r.client
	timeout := min(c.nodes.config.Timeout, max(r.ttl, time.Second))
	t := turn{timeout: timeout, maxWait: r.ttl, isUrgent: true}
	result, err := c.nodes.sendInTurn(context.Background(), r.path(verb), body, t)
	if err != nil {
		c.warn("lock can stay taken until its lease expires", "lock", r.title, "error", err)
		if err.Err == ErrUnavailable {
			c.tasks.start(func() { r.endLate(verb, body) })
		}
	}
	if c.life.Err() != nil {
		c.nodes.calls.closeIdleConnections() // work can return after Close
	}
	return result, err
}

// endLate repeats a request until the client is closed, or for lateRequestTime. A short timeout can end during an
// election, and the next leader would then keep the lock for a whole TTL.
func (r *request) endLate(verb string, body *wire.Request) {
	c := r.client
	ctx, cancel := context.WithTimeout(c.life, lateRequestTime)
	defer cancel()
	select {
	case c.lateRequests <- struct{}{}:
		defer func() { <-c.lateRequests }()
	case <-ctx.Done():
		return
	}
	attempt := c.nodes.allowForDistance(firstUrgentAttempt)
	result, err := c.nodes.send(ctx, call{path: r.path(verb), body: body, timeout: lateRequestTime, attempt: attempt})
	if err == nil && result.Granted != nil {
		r.release(result.Granted.Token)
	}
}
