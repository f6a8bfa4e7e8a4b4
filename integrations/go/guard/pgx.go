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
// Pass the result directly to a guard; its own methods fail.
func Pgx[R Rows](db interface {
	Query(ctx context.Context, sql string, args ...any) (R, error)
}) Handle {
	if db == nil {
		return nil
	}
	return pgxHandle{func(ctx context.Context, query string, values ...any) (Rows, error) {
		return db.Query(ctx, query, values...)
	}}
}

// PgxPool adapts a *pgxpool.Pool for [Transaction], whose work then gets a pgx.Tx. A connection or a transaction of
// pgx is refused, because it can be in a transaction that has read old values.
func PgxPool[R Rows, Tx interface {
	Query(ctx context.Context, sql string, args ...any) (R, error)
	Commit(context.Context) error
	Rollback(context.Context) error
}](pool interface {
	Begin(context.Context) (Tx, error)
}) *Database[Tx] {
	db := &Database[Tx]{dialect: PostgreSQL, pool: pool, begin: func(ctx context.Context) (open[Tx], error) {
		tx, err := pool.Begin(ctx)
		// Do not let ctx cancel the commit or the rollback. After a cancelled commit, the program would not know
		// whether the transaction was stored.
		lasting := context.WithoutCancel(ctx)
		commit, rollback := func() error { return tx.Commit(lasting) }, func() error { return tx.Rollback(lasting) }
		return open[Tx]{tx, Pgx[R](tx), commit, rollback}, err
	}}
	if _, isPool := pool.(interface{ Close() }); !isPool {
		db.refusal = misuse(false, "nothing was done, because a %T can be in an open transaction; pass a *pgxpool.Pool", pool)
	}
	return db
}

type pgxHandle struct {
	query func(ctx context.Context, query string, values ...any) (Rows, error)
}

var errOnlyForGuards = errors.New("the result of guard.Pgx must be passed directly to a guard")

func (pgxHandle) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	return nil, errOnlyForGuards
}

func (pgxHandle) QueryContext(context.Context, string, ...any) (*sql.Rows, error) {
	return nil, errOnlyForGuards
}
