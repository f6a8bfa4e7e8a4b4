package guard

import (
	"context"
	"database/sql"
	"errors"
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
// Pass the result directly to a guard; its own methods fail. A lock cannot tell whether such a transaction is still
// open, so it does not warn if it is released before the commit.
func Pgx[R Rows](db interface {
	Query(ctx context.Context, sql string, args ...any) (R, error)
}) Handle {
	if db == nil {
		return nil
	}
	return pgxHandle(func(ctx context.Context, query string, values ...any) (Rows, error) {
		return db.Query(ctx, query, values...)
	})
}

type pgxHandle func(ctx context.Context, query string, values ...any) (Rows, error)

var errOnlyForGuards = errors.New("the result of guard.Pgx must be passed directly to a guard")

func (pgxHandle) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	return nil, errOnlyForGuards
}

func (pgxHandle) QueryContext(context.Context, string, ...any) (*sql.Rows, error) {
	return nil, errOnlyForGuards
}
