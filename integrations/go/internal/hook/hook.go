// Package hook gives the other packages of this module what the package holdfast does not export.
//
// That package sets the variables when it is initialized.
package hook

import "net/http"

// NewClient returns a *holdfast.Client that ignores the environment and sends all requests to a transport. The
// function renews all its locks, and returns when the client has handled the answers.
var NewClient func(http.RoundTripper) (client any, renewAll func())

// NoteTransaction tells a *holdfast.Held that a guard has used it in a transaction. It ignores other values of held.
var NoteTransaction func(held any, transaction Transaction)

// Transaction is a database transaction. Values for the same transaction are equal.
type Transaction interface {
	IsOpen() bool
}
