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

// NoteTransaction tells a *holdfast.Held that a guard has used it in a transaction. It ignores other values of held.
var NoteTransaction func(held any, transaction Transaction)

// Transaction is a database transaction that any goroutine can ask and end. Values for the same transaction are equal.
type Transaction interface {
	IsOpen() bool
	// PreventCommit does nothing after the end of the transaction. It can block, but takes effect before that.
	PreventCommit()
}
