package holdfast

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/wire"
)

// The reasons of errors below status 500 after which another attempt can succeed. An error of a proxy has no reason.
var temporaryReasons = []string{"", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW", "OTHER_CLUSTER"}

// processName describes this process to operators.
var processName = sync.OnceValue(func() string {
	host, _ := os.Hostname()
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, fmt.Sprintf("Go process %s %d", host, os.Getpid()))
})

// nodes sends requests to the nodes of one cluster, and repeats them at the next node if one fails.
type nodes struct {
	config    Config
	calls     route // for all requests but renewals and events
	events    route
	limit     *callLimit
	cluster   clusterIdentity
	leaseTime leaseTime
	shortcut  shortcut
	roundTrip atomic.Int64 // the shortest time in which a node has answered
	lastToken atomic.Pointer[string]
}

type transportMaker func(connections int) http.RoundTripper

func newNodes(config Config, transport transportMaker) *nodes {
	n := &nodes{config: config, limit: newCallLimit()}
	n.calls.transport, n.events.transport = transport(maxRequests), transport(0)
	n.cluster.ofNode = make([]string, len(config.Endpoints))
	n.shortcut.nodeIDs = make([]string, len(config.Endpoints))
	n.shortcut.failedAt = make([]time.Time, len(config.Endpoints))
	n.cluster.comparing, n.leaseTime.asking = make(chan struct{}, 1), make(chan struct{}, 1)
	n.accessToken() // the file can be empty at the first request
	return n
}

// call is one request with its limits.
type call struct {
	path    string
	body    *wire.Request // nil for a read
	route   *route        // by default that for calls
	timeout time.Duration // how long to look for a working node
	attempt time.Duration // how long to wait for one node
	open    time.Duration // this much of the first attempt does not count, because a healthy node keeps it open
}

// answer is the answer of a node of the right cluster.
type answer struct {
	wire.Answer
	sent    instant // just before the successful attempt
	cluster string
}

// send repeats a request at one node after the other, until one answers.
func (n *nodes) send(ctx context.Context, c call) (*answer, *Error) {
	c.route = cmp.Or(c.route, &n.calls)
	start := time.Now()
	end := start.Add(c.timeout)
	problems := make([]string, len(n.config.Endpoints))
	mayHaveHappened := false
	fail := func(err *Error) (*answer, *Error) {
		err.MayHaveHappened = mayHaveHappened
		return nil, err
	}
	for pause := firstRetryPause; ctx.Err() == nil; pause = min(2*pause, maxRetryPause) {
		node := int(c.route.node.Load())
		result, err := n.attempt(ctx, c, node)
		if err == nil {
			return result, nil
		}
		mayHaveHappened = mayHaveHappened || c.body != nil && err.MayHaveHappened
		if ctx.Err() != nil {
			break
		}
		if err.Err != ErrUnavailable {
			return fail(err)
		}
		if pause == firstRetryPause {
			end = end.Add(min(c.open, time.Since(start)))
		}
		n.avoid(c.route, node)
		problems[node] = n.config.Endpoints[node] + ": " + err.Message
		details := strings.Join(slices.DeleteFunc(slices.Clone(problems), func(it string) bool { return it == "" }), "; ")
		if c.route == &n.calls {
			n.limit.failure.Store(&details)
		}
		delay := withJitter(pause)
		if time.Until(end) <= delay {
			return fail(noNodeAnswers(details))
		}
		sleep(ctx, delay)
	}
	return fail(cancelled(ctx))
}

func noNodeAnswers(details string) *Error {
	return newError(ErrUnavailable, "UNAVAILABLE", "no node answers (%s)", details)
}

// sendInTurn sends a request as soon as the limit of open requests allows it.
func (n *nodes) sendInTurn(ctx context.Context, path string, body *wire.Request, t turn) (*answer, *Error) {
	left, done, err := n.limit.enter(ctx, t)
	if err != nil {
		return nil, err
	}
	defer done()
	return n.send(ctx, call{path: path, body: body, timeout: left, attempt: n.allowForDistance(attemptTime(t.timeout))})
}

func (n *nodes) attempt(ctx context.Context, c call, node int) (*answer, *Error) {
	sent := now()
	received, err := n.exchange(ctx, c, node)
	if err != nil {
		return nil, err
	}
	if received.status != http.StatusOK {
		return nil, n.refusal(c.route, node, received)
	}
	result := &answer{Answer: received.answer, sent: sent, cluster: received.answer.ClusterID}
	if result.Header != nil {
		result.cluster = result.Header.ClusterID
	} else if c.path != statusPath && c.path != membersPath || result.NodeID == "" && result.Term == 0 {
		// The success of another service must not count as a renewal.
		return nil, nodeFailure("the answer is not from Holdfast", true)
	}
	if shortest := n.roundTrip.Load(); shortest == 0 || int64(received.roundTrip) < shortest {
		n.roundTrip.CompareAndSwap(shortest, int64(received.roundTrip))
	}
	if err := n.checkCluster(ctx, node, result.cluster); err != nil {
		err.MayHaveHappened = true
		return nil, err
	}
	if result.Header != nil {
		n.leaseTime.set(result.Header.LeaseTime, sent)
		n.shortcut.follow(c.route, node, result.Header.LeaderID)
	}
	if c.route == &n.calls {
		n.limit.noteAnswer()
	}
	return result, nil
}

func (n *nodes) exchange(ctx context.Context, c call, node int) (*response, *Error) {
	request, err := n.request(ctx, node, c.path, c.body)
	if err != nil {
		return nil, err
	}
	received, err := c.route.exchange(request, c.attempt)
	if err == nil && c.path == statusPath {
		n.shortcut.noteNode(node, received.answer.NodeID)
	}
	return received, err
}

func (n *nodes) request(ctx context.Context, node int, path string, body *wire.Request) (*http.Request, *Error) {
	token, err := n.accessToken()
	if err != nil {
		return nil, err
	}
	request, problem := newRequest(ctx, n.config.Endpoints[node]+"/v1/"+path, body)
	if problem != nil {
		return nil, invalid("cannot make a request for %s: %v", n.config.Endpoints[node], problem)
	}
	request.Header.Set("User-Agent", processName())
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if id := n.cluster.id(); id != "" {
		request.Header.Set("Holdfast-Cluster-Id", id)
	}
	return request, nil
}

// accessToken returns the previous token while its file is being replaced.
func (n *nodes) accessToken() (string, *Error) {
	token, err := n.config.accessToken()
	if err == nil {
		n.lastToken.Store(&token)
	} else if last := n.lastToken.Load(); last != nil {
		return *last, nil
	}
	return token, err
}

func (n *nodes) refusal(r *route, node int, received *response) *Error {
	problem := received.problem
	detail := cmp.Or(problem.Detail, fmt.Sprint("HTTP status ", received.status))
	err := &Error{Reason: problem.Reason, Message: detail, MayHaveHappened: problem.MayHaveHappened,
		isOfCredentials: received.status == http.StatusUnauthorized}
	switch problem.Reason {
	case "OTHER_CLUSTER":
		n.noteCluster(node, problem.Metadata.ClusterID)
	case "TOO_LATE":
		n.leaseTime.forget()
	}
	if received.status >= 500 || slices.Contains(temporaryReasons, problem.Reason) {
		return nodeFailure(detail, problem.MayHaveHappened || problem.Reason == "")
	}
	// The fault can be that of this address alone, so the next call begins at another one.
	switch received.status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong:
		err.Err = ErrInvalid
	case http.StatusUnauthorized, http.StatusForbidden:
		err.Err = ErrDenied
		n.avoid(r, node)
	case http.StatusNotFound:
		n.avoid(r, node)
	}
	return err
}

// avoid moves a route to the next node, unless another call has moved it already.
func (n *nodes) avoid(r *route, node int) {
	n.shortcut.noteFailure(node)
	r.node.CompareAndSwap(int32(node), int32((node+1)%len(n.config.Endpoints)))
}

func (n *nodes) allowForDistance(limit time.Duration) time.Duration {
	return allowForDistance(limit, time.Duration(n.roundTrip.Load()))
}
