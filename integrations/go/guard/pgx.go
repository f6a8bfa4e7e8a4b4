package guard

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"reflect"
)

// Rows is the part of pgx.Rows that the guards use.
type Rows interface {
	Next() bool
	Scan(destinations ...any) error
	Err() error
	Close()
}

// Pgx adapts a pgx.Tx, a *pgx.Conn or a *pgxpool.Pool for the guards, so that this module needs no version of pgx:
//
//	err := accounts.Claim(ctx, guard.Pgx(tx), held, row)
//
// Pass the result directly to a guard; its own methods fail.
func Pgx[R Rows](db interface {
	Query(ctx context.Context, sql string, args ...any) (R, error)
}) Handle {
	if db == nil {
		return nil
	}
	handle := pgxHandle{query: func(ctx context.Context, query string, values ...any) (Rows, error) {
		return db.Query(ctx, query, values...)
	}}
	if tx, ok := db.(pgxTx); ok {
		if closed, socket := closedField(tx), socketOf(tx); closed != nil && socket != nil {
			handle.tx = pgxTransaction{closed, socket}
		} else {
			handle.unknownTx = tx
		}
	}
	return handle
}

type pgxHandle struct {
	query     func(ctx context.Context, query string, values ...any) (Rows, error)
	tx        pgxTransaction // zero for a connection or a pool
	unknownTx pgxTx
}

type pgxTx interface {
	Rollback(context.Context) error
}

// pgxTransaction is the outermost transaction of a pgx.Tx. No method of pgx may be called by another goroutine, and
// after the commit, the status of a pooled connection is that of its next user. So this type reads a field of pgx.
type pgxTransaction struct {
	closed *bool
	socket net.Conn
}

// IsOpen reads, without synchronization, one byte that pgx sets once, after the commit or rollback.
//
//go:norace
//go:noinline
func (t pgxTransaction) IsOpen() bool { return !*t.closed }

func (t pgxTransaction) PreventCommit() {
	if t.IsOpen() {
		t.socket.Close()
	}
}

// closedField returns nil if a value contains no transaction of pgx.
func closedField(wrapper pgxTx) *bool {
	tx := unwrapped[pgxTx](reflect.ValueOf(wrapper))
	if !tx.CanAddr() || tx.Kind() != reflect.Struct || tx.Type().Name() != "dbTx" {
		return nil
	}
	closed := tx.FieldByName("closed")
	if closed.Kind() != reflect.Bool {
		return nil
	}
	return (*bool)(closed.Addr().UnsafePointer())
}

// socketOf returns tx.Conn().PgConn().Conn(), or nil.
func socketOf(tx pgxTx) net.Conn {
	call := func(method reflect.Value) reflect.Value {
		if !method.IsValid() || method.Type().NumIn() != 0 || method.Type().NumOut() != 1 {
			return reflect.ValueOf(struct{}{})
		}
		return method.Call(nil)[0]
	}
	conn := call(reflect.ValueOf(tx).MethodByName("Conn"))
	if conn.IsZero() {
		return nil
	}
	if low, ok := call(conn.MethodByName("PgConn")).Interface().(interface{ Conn() net.Conn }); ok {
		return low.Conn()
	}
	return nil
}

var errOnlyForGuards = errors.New("the result of guard.Pgx must be passed directly to a guard")

func (pgxHandle) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	return nil, errOnlyForGuards
}

func (pgxHandle) QueryContext(context.Context, string, ...any) (*sql.Rows, error) {
	return nil, errOnlyForGuards
}
