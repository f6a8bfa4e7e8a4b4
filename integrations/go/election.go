package holdfast

import (
	"bufio"
	"context"
	"errors"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const observePollPause = 500 * time.Millisecond

// Leader is the holder of an election. The zero value means that nobody leads.
type Leader struct {
	Value string // what it has given to Lead, such as its address
	Token int64  // its fencing token
}

// Lead campaigns in an election, and runs work while this program is the leader. An election is an exclusive lock
// whose holder publishes a value. Work must return when its context ends. A revocation first only closes
// [Held.Revoking]; the context ends with the grace period. Shared, Semaphore, NoWait and MaxWait are refused.
//
// If the leadership is lost or revoked, Lead waits until work has returned, logs its result, and campaigns again. It
// also keeps campaigning while the cluster is unavailable. If work returns for any other reason, Lead resigns and
// returns the result of work. It returns an [*Error] if ctx ends during a campaign, the client is closed, or the
// cluster refuses.
func (c *Client) Lead(
	ctx context.Context, name, value string, work func(context.Context, *Held) error, opts ...Option,
) error {
	o, err := parseOptions(opts, "Lead", "Shared", "Semaphore", "NoWait", "MaxWait")
	if err == nil {
		err = checkText("value", value)
	}
	if err != nil {
		return err
	}
	o.terms.Value = value
	for {
		held, err := c.hold(ctx, []string{name}, o, true)
		if err == nil {
			result := held.run(ctx, work)
			if ctx.Err() != nil {
				return result
			}
			if loss := held.Release(); loss == nil && !held.isRevoked() || errors.Is(loss, ErrClosed) {
				return result
			}
			c.warn("leadership was lost or revoked; campaigning again", "lock", name, "result", result)
		} else if err.Err == ErrUnavailable {
			c.warn("cannot campaign; trying again", "lock", name, "error", err)
		} else {
			return err
		}
		sleep(ctx, withJitter(pauseAfterError))
	}
}

func (h *Held) isRevoked() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.notice != nil
}

// Leader returns the current leader of an election.
func (c *Client) Leader(ctx context.Context, name string) (Leader, error) {
	leader, _, err := c.leader(ctx, name)
	return leader, asError(err)
}

// Observe yields the current leader, and then each change. It can skip a leader that has already ended. While the
// cluster is unavailable, it logs warnings and keeps trying. An error, such as the end of ctx, is its last element.
func (c *Client) Observe(ctx context.Context, name string) iter.Seq2[Leader, error] {
	return func(yield func(Leader, error) bool) {
		for known := (Leader{Token: -1}); ; {
			leader, index, err := c.leader(ctx, name)
			if err != nil && err.Err == ErrUnavailable {
				c.warn("cannot observe; trying again", "lock", name, "error", err)
				sleep(ctx, withJitter(pauseAfterError))
				continue
			}
			if err != nil {
				yield(Leader{}, err)
				return
			}
			if leader != known && !yield(leader, nil) {
				return
			}
			known = leader
			c.awaitEvent(ctx, name, index)
		}
	}
}

func (c *Client) leader(ctx context.Context, name string) (leader Leader, logIndex int64, _ *Error) {
	result, err := c.read(ctx, "lock", url.Values{"name": {name}})
	if err != nil {
		return leader, 0, err
	}
	if result.Lock != nil && len(result.Lock.Holders) > 0 {
		leader = Leader{result.Lock.Holders[0].Terms.Value, result.Lock.Holders[0].Token}
	}
	return leader, result.Header.AppliedIndex, nil
}

// awaitEvent returns when a lock has changed, and otherwise after a few seconds. Without a stream of events, for
// example without the permission to watch, it makes the caller poll.
func (c *Client) awaitEvent(ctx context.Context, name string, afterIndex int64) {
	ctx, end := c.begin(ctx)
	defer end()
	ctx, cancel := context.WithTimeout(ctx, maxOpen)
	defer cancel()
	query := url.Values{"name": {name}, "fromIndex": {strconv.FormatInt(afterIndex+1, 10)}}
	first := c.nodes.addresses.first()
	request, err := c.nodes.request(ctx, first, "events?"+query.Encode(), nil)
	if err != nil || !hasEvent(c.nodes.events.transportTo(first), request) {
		sleep(ctx, withJitter(observePollPause))
	}
}

func hasEvent(transport http.RoundTripper, request *http.Request) bool {
	response, err := transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if response.StatusCode == http.StatusOK && strings.Contains(lines.Text(), `"kind"`) {
			return true
		}
	}
	return false
}
