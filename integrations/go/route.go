package holdfast

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/wire"
)

const (
	maxAnswerBytes = 32 << 20
	maxIdleTime    = time.Minute // a node closes a connection after 75 s
)

// route has the connections for one kind of requests.
type route struct {
	newTransport transportMaker
	connections  int // to each address at most; 0 sets no limit
	transports   sync.Map
	failures     failures
}

func (r *route) transportTo(a address) http.RoundTripper {
	transport, exists := r.transports.Load(a)
	if !exists {
		transport, _ = r.transports.LoadOrStore(a, r.newTransport(r.connections, a.slot))
	}
	return transport.(http.RoundTripper)
}

// reconnect lets the next request to an address use a new connection.
func (r *route) reconnect(a address) {
	if transport, ok := r.transportTo(a).(*http.Transport); ok {
		transport.CloseIdleConnections()
	}
}

func (r *route) closeIdleConnections() {
	for a := range r.transports.Range {
		r.reconnect(a.(address))
	}
}

// dialer opens the connections of a client to one address.
type dialer struct {
	settings
	names *names
	slot  int
	warn  func(message string, attributes ...any)
}

// newTransport is a transportMaker. If a request gives up during the TLS handshake, net/http completes the handshake
// for the next request.
func (d dialer) newTransport(connections, slot int) http.RoundTripper {
	d.slot = slot
	return &http.Transport{
		DialContext:         d.dial,
		DialTLSContext:      d.dialTLS,
		MaxConnsPerHost:     connections,
		MaxIdleConns:        connections,
		MaxIdleConnsPerHost: max(connections, maxCalls),
		IdleConnTimeout:     maxIdleTime,
		DisableCompression:  true,
	}
}

func (d dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, maxAttempt)
	defer cancel()
	if d.DialContext != nil {
		return d.DialContext(ctx, network, address)
	}
	return d.names.dial(ctx, network, address, d.slot)
}

func (d dialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	config := cmp.Or(d.TLS, &tls.Config{})
	if d.tlsFiles != nil {
		var problem *Error
		if config, problem = d.tlsFiles.current(); problem != nil {
			d.warn("the previous TLS files stay in use", "error", problem)
		}
	}
	if config.ServerName == "" {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address)
	}
	plain, err := d.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxHandshake)
	defer cancel()
	secure := tls.Client(plain, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return secure, nil
}

// response is what one node has sent for one request.
type response struct {
	status    int
	answer    wire.Answer  // with status 200, which also stands for a refusal of the lock model
	problem   wire.Problem // with any other status
	roundTrip time.Duration
}

// exchange sends a request once. Each of its errors is an ErrUnavailable.
func exchange(transport http.RoundTripper, request *http.Request, limit time.Duration) (*response, *Error) {
	ctx, cancel := context.WithTimeout(request.Context(), limit)
	defer cancel()
	type connection struct {
		net.Conn
		at time.Time
	}
	var used atomic.Pointer[connection]
	var hadInterimStatus atomic.Bool
	trace := &httptrace.ClientTrace{
		GotConn:        func(it httptrace.GotConnInfo) { used.Store(&connection{it.Conn, time.Now()}) },
		Got1xxResponse: func(int, textproto.MIMEHeader) error { hadInterimStatus.Store(true); return nil },
	}
	received, err := transport.RoundTrip(request.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err != nil {
		return nil, nodeFailure(explain(err, request), used.Load() != nil)
	}
	defer received.Body.Close()
	result, conn := &response{status: received.StatusCode}, cmp.Or(used.Load(), &connection{at: time.Now()})
	result.roundTrip = time.Since(conn.at)
	text, err := io.ReadAll(io.LimitReader(received.Body, maxAnswerBytes))
	if err != nil {
		return nil, nodeFailure(explain(err, request), true)
	}
	isKnown := result.read(text, strings.HasSuffix(request.URL.Path, "/v1/"+statusPath))
	if conn.Conn != nil && (!isKnown || hadInterimStatus.Load()) {
		conn.Close() // the next answer on it may not belong to its request
	}
	if !isKnown {
		return nil, nodeFailure(fmt.Sprintf("the answer with HTTP status %d is not from Holdfast", result.status), true)
	}
	return result, nil
}

// read parses the body of a response, and reports whether it comes from a Holdfast node. Without this check, the status
// 200 of another service could count as a renewal.
func (r *response) read(text []byte, isStatus bool) bool {
	switch {
	case r.status != http.StatusOK:
		if json.Unmarshal(text, &r.problem) != nil {
			return false
		} else if r.status != http.StatusConflict || r.problem.Answer == nil {
			return r.problem.Reason != ""
		}
		r.status, r.answer = http.StatusOK, *r.problem.Answer
	case isStatus:
		return json.Unmarshal(text, &r.answer.Status) == nil && r.answer.NodeID != ""
	case json.Unmarshal(text, &r.answer) != nil:
		return false
	}
	return r.answer.Header != nil
}

// nodeFailure says that one node has failed, and that another one can succeed.
func nodeFailure(problem string, mayHaveHappened bool) *Error {
	return &Error{Err: ErrUnavailable, Reason: "UNAVAILABLE", Message: problem, MayHaveHappened: mayHaveHappened}
}

func explain(err error, request *http.Request) string {
	var untrusted *tls.CertificateVerificationError
	var plain tls.RecordHeaderError
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return "timed out"
	case errors.As(err, &plain) && string(plain.RecordHeader[:]) == "HTTP/":
		return "its port is not encrypted, but this client uses TLS"
	case errors.As(err, &untrusted):
		return fmt.Sprintf("its certificate is not trusted: %v; check HOLDFAST_TLS_CA or Config.TLS, and the host name",
			untrusted.Err)
	case strings.Contains(err.Error(), "remote error: tls:") && strings.Contains(err.Error(), "certificate"):
		return fmt.Sprintf("it refuses the certificate of this client: %v; check HOLDFAST_TLS_CERTIFICATE or Config.TLS", err)
	case errors.Is(err, io.EOF) && request.URL.Scheme == "http":
		return "it closed the connection; if this port uses TLS, set HOLDFAST_TLS_CA or Config.TLS"
	case strings.Contains(err.Error(), "malformed HTTP"):
		return "this port does not speak plain HTTP/1; use the HTTP port of the node, such as 7431, and https:// for TLS"
	}
	return err.Error()
}

// newRequest makes a GET if there is no body, and otherwise a POST.
func newRequest(ctx context.Context, address string, body *wire.Request) (*http.Request, error) {
	if body == nil {
		return http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(text))
	if err == nil {
		request.Header.Set("Content-Type", "application/json")
	}
	return request, err
}
