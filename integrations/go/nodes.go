package holdfast

import (
	"cmp"
	"context"
	"fmt"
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

// The reasons of errors below status 500 after which another attempt can succeed.
var temporaryReasons = []string{"FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW", "OTHER_CLUSTER"}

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

// nodes sends requests to the nodes of one cluster, and repeats them at another address if one fails.
type nodes struct {
	client       *Client
	config       settings
	calls        route // for all requests but renewals and events
	events       route
	limit        *callLimit
	known        atomic.Pointer[knownCluster]
	leaseTime    leaseTime
	addresses    *addressList
	search       nodeSearch
	names        *names
	roundTrip    atomic.Int64 // the shortest time in which a node has answered
	responseTime atomic.Int64 // the moving average for releases, which each hand-off of a lock needs
}

// transportMaker makes the connections to one address. Its slot is the position among those of its host name.
type transportMaker func(connections, slot int) http.RoundTripper

func newNodes(client *Client, config settings, transport transportMaker) *nodes {
	n := &nodes{client: client, config: config}
	n.search.nodes = n
	n.known.Store(&knownCluster{identity: config.ClusterIdentity})
	n.names = &names{life: client.life, start: client.tasks.start, hosts: map[string]*knownHost{}}
	if config.DialContext == nil && transport == nil {
		n.names.lookUp = net.DefaultResolver.LookupHost
	}
	for _, endpoint := range config.Endpoints {
		n.names.given = append(n.names.given, hostOf(endpoint))
	}
	n.addresses = &addressList{configured: config.Endpoints, names: n.names, order: []address{{url: config.Endpoints[0]}},
		announced: map[string]string{}, ids: map[address]string{},
		// With an access token and without TLS, the client does not use announced addresses. It could not verify that
		// the server at such an address is a member, and another server must not receive the token.
		mayUse: func(announced string) bool { return strings.HasPrefix(announced, "https:") || config.token.get() == "" }}
	if transport == nil {
		transport = dialer{settings: config, names: n.names, warn: client.warn}.newTransport
	}
	n.limit = newCallLimit(&n.calls.failures, min(maxOpenWaits, openFilesLimit()/4))
	n.calls.newTransport, n.calls.connections, n.events.newTransport = transport, n.limit.maxRequests(), transport
	return n
}

func (n *nodes) cluster() knownCluster { return *n.known.Load() }

// changeCluster switches to the reported cluster if the client knows none yet, or if the reported one has a higher
// epoch. If the id changes, all leases from the previous cluster are lost.
func (n *nodes) changeCluster(reported knownCluster) {
	for {
		before := n.known.Load()
		next := before.after(reported)
		if next == *before {
			return
		} else if next.id != before.id {
			n.leaseTime.forget()
		}
		if n.known.CompareAndSwap(before, &next) {
			return
		}
	}
}

// call is one request with its limits.
type call struct {
	path    string
	body    *wire.Request // nil for a read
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

// send repeats a request until a node answers. After each failure, a search chooses the address.
func (n *nodes) send(ctx context.Context, c call) (*answer, *Error) {
	start := time.Now()
	end := start.Add(c.timeout)
	problem, mayHaveHappened := "", false
	fail := func(err *Error) (*answer, *Error) {
		err.MayHaveHappened = mayHaveHappened
		return nil, err
	}
	longest := c.attempt
	if c.isUrgent {
		c.attempt = min(longest, n.allowForDistance(firstUrgentAttempt))
	}
	for pause := firstRetryPause; ctx.Err() == nil; pause = min(2*pause, maxRetryPause) {
		if !n.search.hasMet.Load() || n.search.running.Load() != nil {
			if err := n.search.await(ctx, end, problem); err != nil {
				return fail(err)
			}
		}
		a, due := n.addresses.first(), time.Now()
		result, err := n.attempt(ctx, &n.calls, a, c)
		if err == nil {
			n.noteAnswer(&n.calls, a, result)
			return result, nil
		}
		mayHaveHappened = mayHaveHappened || c.body != nil && err.MayHaveHappened
		if ctx.Err() != nil {
			if c.body != nil {
				due = due.Add(time.Duration(c.body.OpenMillis) * time.Millisecond)
			}
			if err.Err == ErrUnavailable && n.calls.failures.noteSilence(a.url, due) {
				// The caller has given up on a silent node, so search for another one. Otherwise calls that end before
				// an attempt times out would use the silent node forever.
				n.search.start()
			}
			break
		}
		if err.isOfAddress || err.Err == ErrUnavailable {
			n.addresses.moveToBack(a)
		}
		if err.Err != ErrUnavailable {
			return fail(err)
		}
		if problem == "" {
			end = end.Add(min(c.open, time.Since(start)))
		}
		problem = a.url + ": " + err.Message
		n.noteFailure(&n.calls, a, err.Message)
		n.search.start()
		c.attempt = min(longest, 2*c.attempt)
		delay := withJitter(pause)
		if time.Until(end) <= delay {
			return fail(n.calls.failures.noNodeAnswers(problem))
		}
		sleep(ctx, delay)
	}
	return fail(cancelled(ctx))
}

// renew sends a renewal in a race.
func (n *nodes) renew(r *route, body *wire.Request, ttl time.Duration) (*answer, *Error) {
	delay := n.search.delay(ttl)
	result, winner, err := race(n.client.life, n, r, delay, func(ctx context.Context, a address) (*answer, *Error) {
		result, err := n.attempt(ctx, r, a, call{path: "leases/renew", body: body, attempt: raceSteps * delay})
		if err != nil && err.Reason == "OTHER_CLUSTER" {
			n.search.start()
		} else if err != nil && (err.isOfCredentials || err.isOfAddress) {
			// Treat these refusals as a failure of this address, so that the race continues. They do not concern a
			// particular lock, and can come from a server that is not part of the cluster.
			err = nodeFailure(err.Message, false)
		}
		return result, err
	})
	if err == nil {
		n.search.noteResponse(result.sent.elapsed())
		n.noteAnswer(r, winner, result)
	}
	return result, err
}

func (n *nodes) noteAnswer(r *route, a address, result *answer) {
	r.failures.noteAnswer()
	n.leaseTime.set(result.Header.LeaseTime, result.sent)
	n.search.refresh(r, a, result.Header.LeaderID)
}

func (n *nodes) noteFailure(r *route, a address, problem string) {
	r.failures.noteFailure(a.url, problem)
	if r == &n.calls && r.failures.takesWarning(n.addresses.inOrder()) {
		n.client.warn("no node answers", "nodes", r.failures.String())
	}
}

// silenceOf tells why an address has not answered.
func (n *nodes) silenceOf(a address) string {
	return cmp.Or(n.names.problemOf(hostOf(a.url)), "timed out")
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
	if err.NodeFailures = n.calls.failures.String(); err.NodeFailures != "" {
		err.Message += "; no node answers (" + err.NodeFailures + ")"
	}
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

// attempt sends a request to one node of the client's cluster.
func (n *nodes) attempt(ctx context.Context, r *route, a address, c call) (*answer, *Error) {
	sent := now()
	received, err := n.exchange(ctx, r, a, c)
	if err != nil {
		return nil, err
	}
	reported := clusterOf(received.Header.ClusterID, 0)
	if objection := n.cluster().objection(reported); objection != "" {
		return nil, nodeFailure(objection, true)
	}
	n.changeCluster(reported) // a new cluster had no id at the first contact
	return &answer{Answer: received, sent: sent, cluster: reported.id}, nil
}

// status asks one node, whichever cluster it belongs to.
func (n *nodes) status(ctx context.Context, r *route, a address, limit time.Duration) (*report, *Error) {
	sent := now()
	received, err := n.exchange(ctx, r, a, call{path: statusPath, attempt: limit})
	if err != nil {
		if err.isOfAddress {
			n.addresses.moveToBack(a)
		}
		return nil, err
	}
	return &report{received.Status, clusterOf(received.ClusterID, received.Epoch), a, sent}, nil
}

func (n *nodes) exchange(ctx context.Context, r *route, a address, c call) (wire.Answer, *Error) {
	request, err := n.request(ctx, a, c.path, c.body)
	if err != nil {
		return wire.Answer{}, err
	}
	received, err := exchange(r.transportTo(a), request, c.attempt)
	if err != nil {
		err.Message = cmp.Or(n.names.problemOf(request.URL.Hostname()), err.Message)
		return wire.Answer{}, err
	} else if received.status != http.StatusOK {
		return wire.Answer{}, n.refusal(received)
	}
	if shortest := n.roundTrip.Load(); shortest == 0 || int64(received.roundTrip) < shortest {
		n.roundTrip.CompareAndSwap(shortest, int64(received.roundTrip))
	}
	return received.answer, nil
}

func (n *nodes) request(ctx context.Context, a address, path string, body *wire.Request) (*http.Request, *Error) {
	request, problem := newRequest(ctx, a.url+"/v1/"+path, body)
	if problem != nil {
		return nil, invalid("cannot make a request for %s: %v", a.url, problem)
	}
	request.Header.Set("User-Agent", processName())
	if token := n.config.token.get(); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if body != nil && body.Traceparent != "" {
		request.Header.Set("Traceparent", body.Traceparent)
	}
	if id := n.cluster().id; id != "" {
		request.Header.Set("Holdfast-Cluster-Id", id)
	}
	return request, nil
}

func (n *nodes) refusal(received *response) *Error {
	problem := received.problem
	err := &Error{Reason: problem.Reason, Message: cmp.Or(problem.Detail, fmt.Sprint("HTTP status ", received.status)),
		MayHaveHappened: problem.MayHaveHappened, isOfCredentials: received.status == http.StatusUnauthorized}
	if problem.Reason == "TOO_LATE" {
		n.leaseTime.forget()
	}
	switch status := received.status; {
	case status >= 500 || slices.Contains(temporaryReasons, problem.Reason):
		err.Err = ErrUnavailable
	case status == http.StatusBadRequest, status == http.StatusRequestEntityTooLarge, status == http.StatusRequestURITooLong:
		err.Err = ErrInvalid
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		err.Err, err.isOfAddress = ErrDenied, err.Reason != "ACCESS_DENIED"
	case status == http.StatusNotFound:
		err.isOfAddress = true
	}
	return err
}

func (n *nodes) allowForDistance(limit time.Duration) time.Duration {
	return allowForDistance(limit, time.Duration(n.roundTrip.Load()))
}

// handOffTime is how long a request takes that passes a lock on, or at least the round trip.
func (n *nodes) handOffTime() time.Duration {
	return time.Duration(max(n.responseTime.Load(), n.roundTrip.Load()))
}
