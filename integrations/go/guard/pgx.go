package guard

import (
	"context"
	"database/sql"
	"errors"
	"time"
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
// Pass the result directly to a guard; its own methods fail. Commit inside the lock: pgx lets no other goroutine see
// the end of a transaction, so the release of the lock rolls an open one back, and fails.
func Pgx[R Rows](db interface {
	Query(ctx context.Context, sql string, args ...any) (R, error)
}) Handle {
	if db == nil {
		return nil
	}
	tx, _ := db.(pgxTx)
	return pgxHandle{tx: tx, query: func(ctx context.Context, query string, values ...any) (Rows, error) {
		return db.Query(ctx, query, values...)
	}}
}

type pgxHandle struct {
	query func(ctx context.Context, query string, values ...any) (Rows, error)
	tx    pgxTx // nil for a connection or a pool
}

type pgxTx interface {
	Rollback(context.Context) error
}

type pgxTransaction struct{ tx pgxTx }

// RollBack sends nothing after the end of the transaction.
func (t pgxTransaction) RollBack() bool {
	ctx, cancel := context.WithTimeout(context.Background(), maxRollBackTime)
	defer cancel()
	return t.tx.Rollback(ctx) == nil
}

const maxRollBackTime = 10 * time.Second // after it, pgx closes the connection

var errOnlyForGuards = errors.New("the result of guard.Pgx must be passed directly to a guard")

func (pgxHandle) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	return nil, errOnlyForGuards
}

func (pgxHandle) QueryContext(context.Context, string, ...any) (*sql.Rows, error) {
	return nil, errOnlyForGuards
}
