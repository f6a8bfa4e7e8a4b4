// Package guard lets PostgreSQL, MariaDB, MySQL and SQLite refuse the late write of a holder that has lost its lock.
//
// [Transaction] takes a lock and runs a transaction under it, with one call. The database keeps the newest token of
// each lock in a table of its own, which "holdfast guard" creates.
//
// A [Table] keeps the token in a column of each row: claim the row, read it, write it. It never commits, so roll back
// after any error. Do not use both kinds for one row, because neither sees the tokens of the other.
//
// If the lock has ended, a guard sends nothing and returns the error of Held.Err. A wrong argument gives a
// holdfast.ErrInvalid. Errors of the database are wrapped; after those, only the driver knows whether it has written.
package guard

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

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
	Resource string // the table, or the lock of a transaction
	Token    int64  // the token that was refused
	Newest   int64  // the token that the database has; it equals Token if OverwriteOnce has refused a second write
}

func (e *StaleError) Error() string {
	cause := fmt.Sprintf("is stale, and the newest one is %d", e.Newest)
	if e.Newest == e.Token {
		cause = "has claimed it or has written already"
	}
	return fmt.Sprintf("holdfast: the write to %s was refused: token %d %s", e.Resource, e.Token, cause)
}

func (e *StaleError) Unwrap() error { return ErrStale }

// refuse returns the error for a stale token, and reports it to the observer.
func refuse(ctx context.Context, resource string, token, newest int64) error {
	if observer := hook.Observing.Load(); observer != nil {
		(*observer).Refused(ctx, resource, token, newest)
	}
	return &StaleError{Resource: resource, Token: token, Newest: newest}
}

// Dialect is the kind of a database.
type Dialect int

const (
	PostgreSQL Dialect = iota + 1
	MySQL              // also MariaDB
	SQLite
)

func (d Dialect) check(field string) error {
	if d < PostgreSQL || d > SQLite {
		return invalid("%s is %d; it must be guard.PostgreSQL, guard.MySQL or guard.SQLite", field, d)
	}
	return nil
}

// Handle is a *sql.Tx, *sql.Conn or *sql.DB, a type with their methods, as those of sqlx, or the result of [Pgx].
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

// check tests the arguments of each guard, and that the lock is held.
func check(db any, fence Fence) error {
	switch {
	case db == nil || fence == nil:
		return invalid("the database or the fence is nil; pass a *sql.Tx, *sql.Conn or *sql.DB, and the held lock")
	case fence.Token() < 1:
		return invalid("the token is %d; it must be 1 or greater", fence.Token())
	case hook.IsShared(fence):
		return invalid("a guard needs an exclusive lock, because the holders of a shared lock or a semaphore would" +
			" refuse each other's tokens")
	}
	return fence.Err()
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

// queryNumbers returns the first column of each row, with 0 for NULL. The other columns are scanned into others.
func queryNumbers(ctx context.Context, db Handle, resource string, s *statement, others ...any) ([]int64, error) {
	rows, err := queryRows(ctx, db, s)
	if err != nil {
		return nil, failed(resource, err)
	}
	defer rows.Close()
	var numbers []int64
	for rows.Next() {
		var number sql.NullInt64
		if err := rows.Scan(append([]any{&number}, others...)...); err != nil {
			return nil, failed(resource, err)
		}
		numbers = append(numbers, number.Int64)
	}
	if err := rows.Err(); err != nil {
		return nil, failed(resource, err)
	}
	return numbers, nil
}

func queryRows(ctx context.Context, db Handle, s *statement) (Rows, error) {
	if native, ok := db.(pgxHandle); ok {
		return native.query(ctx, s.text, s.values...)
	}
	rows, err := db.QueryContext(ctx, s.text, s.values...)
	return sqlRows{rows}, err
}

type sqlRows struct{ *sql.Rows }

func (r sqlRows) Close() { r.Rows.Close() }

// execute runs a statement without rows. In MySQL, it returns how many rows the statement has changed.
func execute(ctx context.Context, db Handle, resource string, s *statement) (count int64, err error) {
	if _, isPgx := db.(pgxHandle); isPgx {
		_, err := queryNumbers(ctx, db, resource, s)
		return 0, err
	}
	result, err := db.ExecContext(ctx, s.text, s.values...)
	if err != nil {
		return 0, failed(resource, err)
	}
	if s.Dialect != MySQL {
		return 0, nil
	}
	if count, err = result.RowsAffected(); err != nil {
		return 0, failed(resource, err)
	}
	return count, nil
}
