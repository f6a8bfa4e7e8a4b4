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
	"strings"
	"sync/atomic"
	"time"

	"holdfast/internal/wire"
)

const (
	maxAnswerBytes = 32 << 20
	maxIdleTime    = time.Minute // a node closes a connection after 75 s
)

// route has the connections and the preferred node for one kind of requests.
type route struct {
	transport http.RoundTripper
	node      atomic.Int32
}

// dialer opens the connections of a client.
type dialer struct {
	settings
	warn func(message string, attributes ...any)

	// check can refuse a new connection without TLS.
	check func(ctx context.Context, connection net.Conn, address string) error
}

// newTransport opens at most this many connections to each node; 0 sets no limit. If a request gives up during the TLS
// handshake, net/http completes the handshake for the next request.
func (d dialer) newTransport(connections int) http.RoundTripper {
	return &http.Transport{
		DialContext:         d.dialPlain,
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
	return d.DialContext(ctx, network, address)
}

func (d dialer) dialPlain(ctx context.Context, network, address string) (net.Conn, error) {
	connection, err := d.dial(ctx, network, address)
	if err == nil && d.check != nil {
		if err = d.check(ctx, connection, address); err != nil {
			connection.Close()
			return nil, err
		}
	}
	return connection, err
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

func (r *route) closeIdleConnections() {
	if transport, ok := r.transport.(*http.Transport); ok {
		transport.CloseIdleConnections()
	}
}

// response is what one node has sent for one request.
type response struct {
	status    int
	answer    wire.Answer  // with status 200, which also stands for a refusal of the lock model
	problem   wire.Problem // with any other status
	roundTrip time.Duration
}

// exchange sends a request once. Each of its errors is an ErrUnavailable.
func (r *route) exchange(request *http.Request, limit time.Duration) (*response, *Error) {
	ctx, cancel := context.WithTimeout(request.Context(), limit)
	defer cancel()
	var connectedAt atomic.Pointer[time.Time]
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		t := time.Now()
		connectedAt.Store(&t)
	}}
	received, err := r.transport.RoundTrip(request.WithContext(httptrace.WithClientTrace(ctx, trace)))
	var other foreignServer
	if errors.As(err, &other) { // as if that server had refused the request
		refusal := wire.Problem{Reason: "OTHER_CLUSTER", Detail: other.Error()}
		refusal.Metadata.ClusterID = string(other)
		return &response{status: http.StatusBadRequest, problem: refusal}, nil
	} else if err != nil {
		return nil, nodeFailure(explain(err, request), connectedAt.Load() != nil)
	}
	defer received.Body.Close()
	result := &response{status: received.StatusCode}
	if t := connectedAt.Load(); t != nil {
		result.roundTrip = time.Since(*t)
	}
	text, err := io.ReadAll(io.LimitReader(received.Body, maxAnswerBytes))
	if err != nil {
		return nil, nodeFailure(explain(err, request), true)
	}
	var body any = &result.answer
	if result.status != http.StatusOK {
		body = &result.problem
	} else if strings.HasSuffix(request.URL.Path, "/v1/"+statusPath) {
		body = &result.answer.Status
	}
	if json.Unmarshal(text, body) != nil {
		return nil, nodeFailure(fmt.Sprintf("the answer with HTTP status %d is not from Holdfast", result.status), true)
	}
	if result.status == http.StatusConflict && result.problem.Answer != nil {
		result.status, result.answer = http.StatusOK, *result.problem.Answer
	}
	return result, nil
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
