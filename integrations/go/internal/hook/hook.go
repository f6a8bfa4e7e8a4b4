// Package hook gives the other packages of this module what the package holdfast does not export.
//
// That package sets the variables when it is initialized.
package hook

import (
	"net/http"

	"holdfast/internal/wire"
)

// NewClient returns a *holdfast.Client that ignores the environment and sends all requests to a cluster in memory. The
// function tells all its locks of their state in that cluster.
var NewClient func(Cluster) (client any, checkAll func())

// Cluster is a cluster in memory.
type Cluster interface {
	http.RoundTripper
	State(owner string, token int64) (isHeld bool, revocation *wire.Notice)
}

// IsShared reports whether a value is a *holdfast.Held of a shared lock or a semaphore.
var IsShared func(held any) bool
