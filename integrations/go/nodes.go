package holdfast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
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
var temporaryReasons = []string{"", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW"}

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
	client       *Client
	config       settings
	calls        route // for all requests but renewals and events
	events       route
	failures     *failures // of that first route
	limit        *callLimit
	cluster      clusterIdentity
	leaseTime    leaseTime
	members      *members
	names        *names
	roundTrip    atomic.Int64 // the shortest time in which a node has answered
	responseTime atomic.Int64 // the moving average for releases, which each hand-off of a lock needs
}

type transportMaker func(connections int) http.RoundTripper

func newNodes(client *Client, config settings, transport transportMaker) *nodes {
	n := &nodes{client: client, config: config, members: newMembers(config.Endpoints)}
	n.failures = newFailures(n.members)
	n.names = &names{life: client.life, start: client.tasks.start, hosts: map[string]*knownHost{}}
	n.names.lookUp = net.DefaultResolver.LookupHost
	for _, endpoint := range config.Endpoints {
		n.names.given = append(n.names.given, hostOf(endpoint))
	}
	n.limit = newCallLimit(n.failures, min(maxOpenWaits, openFilesLimit()/4))
	n.calls.transport, n.events.transport = transport(n.limit.maxRequests()), transport(0)
	n.cluster.ofNode = map[int]string{}
	n.leaseTime.asking = make(chan struct{}, 1)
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

	isUrgent bool // other callers wait for it, so its first attempts are shorter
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
	problems := map[int]string{}
	mayHaveHappened := false
	fail := func(err *Error) (*answer, *Error) {
		err.MayHaveHappened = mayHaveHappened
		return nil, err
	}
	longest := c.attempt
	if c.isUrgent {
		c.attempt = min(longest, n.allowForDistance(firstUrgentAttempt))
	}
	for pause := firstRetryPause; ctx.Err() == nil; pause = min(2*pause, maxRetryPause) {
		node, sent := int(c.route.node.Load()), time.Now()
		result, err := n.attempt(ctx, c, node)
		if err == nil {
			return result, nil
		}
		mayHaveHappened = mayHaveHappened || c.body != nil && err.MayHaveHappened
		if ctx.Err() != nil {
			if err.Err == ErrUnavailable {
				n.noteCallerLeft(c, node, sent)
			}
			break
		}
		if err.Err != ErrUnavailable {
			return fail(err)
		}
		if pause == firstRetryPause {
			end = end.Add(min(c.open, time.Since(start)))
		}
		n.noteFailure(c.route, node, err)
		problems[node] = n.members.url(node) + ": " + err.Message
		c.attempt = min(longest, 2*c.attempt)
		delay := withJitter(pause)
		if time.Until(end) <= delay {
			return fail(noNodeAnswers(strings.Join(slices.Sorted(maps.Values(problems)), "; ")))
		}
		sleep(ctx, delay)
	}
	return fail(cancelled(ctx))
}

// noteFailure moves a route away from a node that has failed.
func (n *nodes) noteFailure(r *route, node int, err *Error) {
	n.avoid(r, node)
	if err.Reason != "OTHER_CLUSTER" {
		n.noteCluster(node, noCluster)
	}
	if r == &n.calls && n.failures.noteFailure(node, err.Message) {
		n.client.warn("no node answers", "nodes", n.failures.String())
	}
}

// noteCallerLeft counts the time for which an attempt has waited in vain, so that short calls leave a silent node too.
func (n *nodes) noteCallerLeft(c call, node int, sent time.Time) {
	if c.body != nil {
		sent = sent.Add(time.Duration(c.body.OpenMillis) * time.Millisecond)
	}
	if c.route == &n.calls && n.failures.noteSilence(node, sent) >= n.allowForDistance(maxSilence) {
		n.noteFailure(c.route, node, nodeFailure("timed out", true))
	}
}

// explain adds to the error of a context what its call was waiting for.
func (n *nodes) explain(err *Error, subject, holder string) *Error {
	if err.Reason != "CANCELLED" || err.Err == ErrClosed {
		return err
	}
	if err.Holder = holder; holder != "" {
		err.Message += "; " + subject + " is locked by " + holder
	} else {
		err.Message += "; it was waiting for " + subject
	}
	if err.NodeFailures = n.failures.String(); err.NodeFailures != "" {
		err.Message += "; no node answers (" + err.NodeFailures + ")"
	}
	return err
}

func noNodeAnswers(details string) *Error {
	err := newError(ErrUnavailable, "UNAVAILABLE", "no node answers (%s)", details)
	err.NodeFailures = details
	return err
}

// sendInTurn sends a request as soon as the limit of open requests allows it.
func (n *nodes) sendInTurn(ctx context.Context, path string, body *wire.Request, t turn) (*answer, *Error) {
	left, done, err := n.limit.enter(ctx, t)
	if err != nil {
		return nil, err
	}
	defer done()
	attempt := n.allowForDistance(attemptTime(t.timeout))
	result, err := n.send(ctx, call{path: path, body: body, timeout: left, attempt: attempt, isUrgent: t.isUrgent})
	if err == nil && t.isUrgent {
		average := n.responseTime.Load()
		n.responseTime.CompareAndSwap(average, average+(int64(result.sent.elapsed())-average)/8)
	}
	return result, err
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
	}
	if result.Serving == nil || *result.Serving {
		if c.route == &n.calls {
			n.failures.noteAnswer()
		}
		n.followCluster(c, node, result.Answer)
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
		n.members.noteID(node, received.answer.NodeID)
	} else if err != nil {
		err.Message = cmp.Or(n.names.problemOf(request.URL.Hostname()), err.Message)
	}
	return received, err
}

func (n *nodes) request(ctx context.Context, node int, path string, body *wire.Request) (*http.Request, *Error) {
	request, problem := newRequest(ctx, n.members.url(node)+"/v1/"+path, body)
	if problem != nil {
		return nil, invalid("cannot make a request for %s: %v", n.members.url(node), problem)
	}
	request.Header.Set("User-Agent", processName())
	if token := n.config.token.get(); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if id := n.cluster.id(); id != "" {
		request.Header.Set("Holdfast-Cluster-Id", id)
	}
	return request, nil
}

func (n *nodes) refusal(r *route, node int, received *response) *Error {
	problem := received.problem
	detail := cmp.Or(problem.Detail, fmt.Sprint("HTTP status ", received.status))
	err := &Error{Reason: problem.Reason, Message: detail, MayHaveHappened: problem.MayHaveHappened,
		isOfCredentials: received.status == http.StatusUnauthorized}
	switch problem.Reason {
	case "OTHER_CLUSTER":
		n.noteCluster(node, problem.Metadata.ClusterID)
		return otherCluster(detail, problem.MayHaveHappened)
	case "NO_LEADER":
		n.cluster.noteNoLeader(node)
		if !n.members.isMember(node) {
			r.closeIdleConnections() // a load balancer chooses a node for each connection
		}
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
		if err.Reason != "ACCESS_DENIED" { // all nodes would answer the same
			n.avoid(r, node)
		}
	case http.StatusNotFound:
		n.avoid(r, node)
	}
	return err
}

// avoid moves a route to the next node, unless another call has moved it already.
func (n *nodes) avoid(r *route, node int) {
	if r.node.CompareAndSwap(int32(node), int32(n.members.afterFailure(node))) &&
		n.names.takesNextAddress(hostOf(n.members.url(node))) {
		r.closeIdleConnections()
	}
}

func (n *nodes) allowForDistance(limit time.Duration) time.Duration {
	return allowForDistance(limit, time.Duration(n.roundTrip.Load()))
}

// handOffTime is how long a request takes that passes a lock on, or at least the round trip.
func (n *nodes) handOffTime() time.Duration {
	return time.Duration(max(n.responseTime.Load(), n.roundTrip.Load()))
}
