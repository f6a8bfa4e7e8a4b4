package holdfast

import (
	"context"
	"errors"
	"fmt"
)

// The kinds of errors, for [errors.Is].
var (
	ErrNotAcquired = errors.New("lock not acquired")   // the lock is taken, and NoWait or MaxWait has ended the call
	ErrLost        = errors.New("lock lost")           // another client can have the lock; stop the work
	ErrReleased    = errors.New("lock released")       // the program itself has released the lock
	ErrUnavailable = errors.New("cluster unavailable") // no node with a majority has answered within Config.Timeout
	ErrDenied      = errors.New("access denied")       // the credentials are invalid, or lack a permission
	ErrInvalid     = errors.New("invalid argument")    // a name, option or setting is not allowed
	ErrClosed      = errors.New("client closed")       // Client.Close was called
)

// Error has the details of each error of this package, for [errors.As].
type Error struct {
	Err             error  // what errors.Is finds: a kind such as ErrLost, the error of a context, or nil
	Reason          string // the name of the error in the manual, such as "LIMIT_REACHED"
	Message         string // for people
	MayHaveHappened bool   // the request may have had an effect; a lock that was granted unnoticed expires after its TTL

	// These say what a call was waiting for when its wait or its context ended. They are for people, and can be empty.
	Holder       string // the label of the holder
	NodeFailures string // each node that has failed since the last answer, with its problem

	isOfCredentials bool // the node has refused the credentials, and not one permission
	isOfAddress     bool // another address may not refuse the request
}

func (e *Error) Error() string { return "holdfast: " + e.Message }

func (e *Error) Unwrap() error { return e.Err }

func newError(kind error, reason, format string, values ...any) *Error {
	return &Error{Err: kind, Reason: reason, Message: fmt.Sprintf(format, values...)}
}

func invalid(format string, values ...any) *Error {
	return newError(ErrInvalid, "INVALID_ARGUMENT", format, values...)
}

// cancelled describes why a context has ended. The result matches both the error and the cause of the context.
func cancelled(ctx context.Context) *Error {
	err, cause := ctx.Err(), context.Cause(ctx)
	if cause == ErrClosed {
		return closedError()
	}
	if cause != err {
		err = errors.Join(err, cause)
	}
	return newError(err, "CANCELLED", "the call was cancelled: %v", cause)
}

func closedError() *Error { return newError(ErrClosed, "CANCELLED", "the client is closed") }

// asError converts without making an error of a nil pointer.
func asError(e *Error) error {
	if e == nil {
		return nil
	}
	return e
}
