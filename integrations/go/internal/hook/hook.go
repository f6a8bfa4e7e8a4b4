// Package hook gives the other packages of this module what the package holdfast does not export.
//
// That package sets the variables when it is initialized.
package hook

import (
	"context"
	"net/http"
	"sync/atomic"

	"holdfast/internal/wire"
)

// NewClient returns a *holdfast.Client that ignores the environment and sends all requests to a cluster in memory. The
// function tells all its locks of their state in that cluster.
var NewClient func(Cluster) (client any, checkAll func())

// NewPlainClient returns a *holdfast.Client for the URL of one node without TLS. It ignores the environment.
var NewPlainClient func(endpoint string) any

// Cluster is a cluster in memory.
type Cluster interface {
	http.RoundTripper
	State(owner string, token int64) (isHeld bool, revocation *wire.Notice)
}

// IsShared reports whether a value is a *holdfast.Held of a shared lock or a semaphore.
var IsShared func(held any) bool

// Observing has the observer of all clients and guards, if the package otelholdfast has set one.
var Observing atomic.Pointer[Observer]

// Observer traces and measures. Its methods can block, so no goroutine that renews or ends a lock waits for them.
type Observer interface {
	BeginWait(ctx context.Context, names []string) Wait
	// BeginHold returns the function that is called once at the end of the hold, with nil after a release.
	BeginHold(ctx context.Context, names []string, token int64) (end func(loss error))
	Refused(ctx context.Context, resource string, token, newest int64)
}

// Wait observes one request for a lock, in one goroutine.
type Wait interface {
	// Traceparent returns the span of the request, or an empty text if nobody will receive that span.
	Traceparent() string
	// MetHolder receives the span with which a holder has asked for the lock.
	MetHolder(traceparent string)
	Granted(token int64)
	// Failed receives the error with its reason, such as TIMED_OUT.
	Failed(reason string, err error)
}
