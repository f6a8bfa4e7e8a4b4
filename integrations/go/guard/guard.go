// Package guard lets PostgreSQL, MariaDB and MySQL refuse the late write of a holder that has lost its lock.
//
// A guard stores the fencing token beside the data, and refuses older tokens. It never commits. To read,
// decide and write, do all this inside the lock: begin a transaction, claim the row, read it, update it, and commit.
// Roll back after any error. The guards of Holdfast's other clients can protect the same table.
//
// If the lock is released before the commit of a *sql.Tx, it lasts until that transaction ends. If it is lost, the
// client rolls the transaction back.
//
// A [Table] keeps the token in a column of each row. [PresentToken] keeps it in a table of its own. Do not use both for
// one row, because neither sees the tokens of the other.
//
// If the lock has ended, a guard sends nothing and returns the error of Held.Err. A wrong argument gives a
// holdfast.ErrInvalid. Errors of the database are wrapped; after those, only the driver knows whether it has written.
package guard

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"

	"holdfast"
	"holdfast/internal/hook"
)

// After these errors, nothing was written.
var (
	ErrStale = errors.New("stale token")     // the lock has a newer holder; stop the work
	ErrNoRow = errors.New("no row to guard") // no row matches the Where
)

// StaleError has the details of an [ErrStale].
type StaleError struct {
	Resource string // the table, or the resource of PresentToken
	Token    int64  // the token that was refused
	Newest   int64  // the token that the database has; it equals Token if UpdateOnce has refused a second write
}

func (e *StaleError) Error() string {
	cause := fmt.Sprintf("is stale, and the newest one is %d", e.Newest)
	if e.Newest == e.Token {
		cause = "has claimed it or has written already"
	}
	return fmt.Sprintf("holdfast: the write to %s was refused: token %d %s", e.Resource, e.Token, cause)
}

func (e *StaleError) Unwrap() error { return ErrStale }

// Handle is a *sql.Tx, *sql.Conn or *sql.DB, a type that embeds one, as those of sqlx do, or the result of [Pgx].
type Handle interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// Fence is a *holdfast.Held, or the result of [BareToken].
type Fence interface {
	Token() int64
	Err() error
}

// BareToken returns a fence for a token without its lock, such as one from another process. Only the database can
// refuse it.
func BareToken(token int64) Fence { return bareToken(token) }

type bareToken int64

func (t bareToken) Token() int64 { return int64(t) }

func (bareToken) Err() error { return nil }

// begin checks the arguments of each guard, and that the lock is held.
func begin(db Handle, fence Fence) error {
	if db == nil || fence == nil {
		return invalid("the database or the fence is nil; pass a *sql.Tx, *sql.Conn or *sql.DB, and the held lock")
	}
	if fence.Token() < 1 {
		return invalid("the token is %d; it must be 1 or greater", fence.Token())
	}
	return fence.Err()
}

// note lets the lock last until the end of the transaction of a write. A missing row counts, because the program can
// insert it under the lock. A refused token has written nothing.
func note(db Handle, fence Fence, result error) error {
	if result != nil && !errors.Is(result, ErrNoRow) {
		return result
	}
	if tx, ok := db.(sqlTx); ok && reflect.ValueOf(tx).Comparable() {
		hook.NoteTransaction(fence, transaction{tx})
	} else if native, ok := db.(pgxHandle); ok && native.tx != nil && reflect.ValueOf(native.tx).Comparable() {
		hook.NoteTransaction(fence, pgxTransaction{native.tx})
	}
	return result
}

// sqlTx is a *sql.Tx, or a type that embeds one.
type sqlTx interface {
	Stmt(*sql.Stmt) *sql.Stmt
	Rollback() error
}

// sqlConn is a *sql.Conn, or a type that embeds one.
type sqlConn interface {
	Raw(func(any) error) error
}

type transaction struct{ tx sqlTx }

func (t transaction) RollBack() bool { return t.tx.Rollback() == nil }

// IsOpen sends nothing. A statement of no database is always refused, but with ErrTxDone only after the transaction.
func (t transaction) IsOpen() bool {
	return !errors.Is(t.tx.Stmt(new(sql.Stmt)).Close(), sql.ErrTxDone)
}

func invalid(format string, values ...any) error {
	return &holdfast.Error{Err: holdfast.ErrInvalid, Reason: "INVALID_ARGUMENT", Message: fmt.Sprintf(format, values...)}
}

// misuse reports a fault of the program or the schema that only the database can show.
func misuse(wasWritten bool, format string, values ...any) error {
	message := fmt.Sprintf(format, values...)
	return &holdfast.Error{Err: holdfast.ErrInvalid, Reason: "USAGE", Message: message, MayHaveHappened: wasWritten}
}

func failed(resource string, err error) error {
	return fmt.Errorf("holdfast: the guard for %s failed: %w", resource, err)
}

// queryNumbers returns the only column of each row, with 0 for NULL.
func queryNumbers(ctx context.Context, db Handle, resource, query string, values ...any) ([]int64, error) {
	rows, err := queryRows(ctx, db, query, values)
	if err != nil {
		return nil, failed(resource, err)
	}
	defer rows.Close()
	var numbers []int64
	for rows.Next() {
		var number sql.NullInt64
		if err := rows.Scan(&number); err != nil {
			return nil, failed(resource, err)
		}
		numbers = append(numbers, number.Int64)
	}
	if err := rows.Err(); err != nil {
		return nil, failed(resource, err)
	}
	return numbers, nil
}

func queryRows(ctx context.Context, db Handle, query string, values []any) (Rows, error) {
	if native, ok := db.(pgxHandle); ok {
		return native.query(ctx, query, values...)
	}
	rows, err := db.QueryContext(ctx, query, values...)
	return sqlRows{rows}, err
}

type sqlRows struct{ *sql.Rows }

func (r sqlRows) Close() { r.Rows.Close() }
