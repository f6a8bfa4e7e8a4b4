// Package guard lets PostgreSQL, MariaDB and MySQL refuse the late write of a holder that has lost its lock.
//
// A guard stores the fencing token beside the data, and refuses older tokens. It never commits. To read,
// decide and write, do all this inside the lock: begin a transaction, claim the row, read it, update it, and commit.
// Roll back after any error. The guards of Holdfast's other clients can protect the same table.
//
// If the lock is released before the commit, it lasts until the transaction ends. If it is lost, the client rolls a
// *sql.Tx back, and closes the connection of a pgx.Tx.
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
	"strings"
	"unsafe"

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
// Any other type is refused if it is in a transaction, because the lock could not see the end of that.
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
	if _, isHeld := fence.(*holdfast.Held); isHeld {
		if native, ok := db.(pgxHandle); ok && native.unknownTx != nil {
			return invalid("the lock cannot see the end of a %T; pass a transaction of pgx, or a type that"+
				" embeds one", native.unknownTx)
		}
		if _, ok := db.(sqlTx); ok && transactionOf(db).tx == nil {
			return invalid("the lock cannot see the end of a %T; pass the *sql.Tx, or a type that embeds it", db)
		}
	}
	return fence.Err()
}

// note lets the lock last until the end of the transaction of a write. A missing row counts, because the program can
// insert it under the lock. A refused token has written nothing.
func note(db Handle, fence Fence, result error) error {
	if result != nil && !errors.Is(result, ErrNoRow) {
		return result
	}
	if found := transactionOf(db); found.tx != nil {
		hook.NoteTransaction(fence, found)
	} else if native, ok := db.(pgxHandle); ok && native.tx.closed != nil {
		hook.NoteTransaction(fence, native.tx)
	}
	return result
}

// refuseHiddenTransaction asks the database whether a handle of an unknown type is in a transaction.
func refuseHiddenTransaction(ctx context.Context, db Handle, fence Fence, table Table) error {
	switch db.(type) {
	case sqlTx, sqlConn, sqlDB, pgxHandle:
		return nil
	}
	if _, isHeld := fence.(*holdfast.Held); !isHeld {
		return nil
	}
	// Both marks last only until the end of a transaction.
	if table.Dialect == PostgreSQL {
		_, err := queryNumbers(ctx, db, table.Name, "SELECT length(set_config('holdfast.probe', '1', true))")
		if err != nil {
			return err
		}
		marks, err := queryNumbers(ctx, db, table.Name, "SELECT 1 WHERE current_setting('holdfast.probe', true) <> ''")
		if err != nil || len(marks) == 0 {
			return err
		}
	} else if _, err := db.ExecContext(ctx, "SAVEPOINT holdfast_probe"); err != nil {
		return failed(table.Name, err)
	} else if _, err := db.ExecContext(ctx, "RELEASE SAVEPOINT holdfast_probe"); isMySQLError(err, noSuchSavepoint) {
		return nil
	} else if err != nil {
		return failed(table.Name, err)
	}
	return misuse(false, "nothing was written to %s: the %T is in a transaction whose end the lock cannot see; pass"+
		" the *sql.Tx, or a type that embeds it", table.Name, db)
}

// Numbers of errors of MySQL and MariaDB.
const (
	changedSinceSnapshot = 1020
	unknownVariable      = 1193
	noSuchSavepoint      = 1305
)

// isMySQLError reads the text, because this module imports no driver.
func isMySQLError(err error, number int) bool {
	return err != nil && strings.Contains(err.Error(), fmt.Sprint("Error ", number))
}

// sqlDB is a *sql.DB, or a type that embeds one.
type sqlDB interface {
	Stats() sql.DBStats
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

// transaction reads a field of a *sql.Tx, because its methods report the end as soon as the commit has begun.
type transaction struct {
	tx         *sql.Tx
	connection *unsafe.Pointer
}

// transactionOf returns the zero value if the handle contains no *sql.Tx.
func transactionOf(db Handle) transaction {
	if tx := unwrapped[sqlTx](reflect.ValueOf(db)); tx.CanAddr() && tx.Type() == reflect.TypeFor[sql.Tx]() {
		if field := tx.FieldByName("dc"); field.Kind() == reflect.Pointer {
			return transaction{(*sql.Tx)(tx.Addr().UnsafePointer()), (*unsafe.Pointer)(field.Addr().UnsafePointer())}
		}
	}
	return transaction{}
}

func (t transaction) PreventCommit() { t.tx.Rollback() }

// IsOpen reads, without synchronization, one pointer that database/sql clears after the commit or rollback.
//
//go:norace
//go:noinline
func (t transaction) IsOpen() bool { return *t.connection != nil }

const maxWrappers = 16

// unwrapped follows the fields that implement T, as in wrappers, pools and savepoints, and returns the innermost value.
func unwrapped[T any](value reflect.Value) reflect.Value {
	for range maxWrappers {
		for value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface {
			value = value.Elem()
		}
		for i := 0; value.Kind() == reflect.Struct && i < value.NumField(); i++ {
			if field := value.Field(i); field.Type().Implements(reflect.TypeFor[T]()) {
				value = field
				break
			}
		}
	}
	return value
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
