package libraries

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
	"github.com/jmoiron/sqlx"
	_ "github.com/lib/pq"

	"holdfast"
	"holdfast/guard"
	"holdfast/holdfasttest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect(t *testing.T, err, kind error) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Fatalf("got %v, want %v", err, kind)
	}
}

func open(t *testing.T, table string) *sqlx.DB {
	db := sqlx.MustOpen("postgres", os.Getenv("DATABASE_URL")+"&sslmode=disable")
	t.Cleanup(func() { db.Close() })
	db.MustExec("CREATE TABLE " + table + " (id int, note text, balance bigint, last_fencing_token bigint)")
	db.MustExec("INSERT INTO " + table + " (id, balance) VALUES (1, 100)")
	return db
}

// checkGuards uses each guard in a transaction, and those that it permits with a pool.
func checkGuards(t *testing.T, db *sqlx.DB, name string, pool, tx guard.Handle, commit func() error) {
	ctx, table := t.Context(), guard.Table{Dialect: guard.PostgreSQL, Name: name}
	newer, older := guard.BareToken(1<<60+5), guard.BareToken(1<<60+4)
	row := guard.Where{"id": 1, "note": sql.NullString{}}
	expect(t, guard.PresentToken(ctx, tx, newer, name), nil)
	expect(t, table.Claim(ctx, tx, newer, row), nil)
	expect(t, table.Update(ctx, tx, newer, row, guard.Set{"balance": guard.Add(-30)}), nil)
	expect(t, guard.PresentToken(ctx, tx, older, name), guard.ErrStale)
	expect(t, commit(), nil)

	expect(t, table.Update(ctx, pool, older, row, guard.Set{"balance": 0}), guard.ErrStale)
	expect(t, table.UpdateOnce(ctx, pool, newer, row, guard.Set{"balance": 0}), guard.ErrStale)
	expect(t, table.Claim(ctx, pool, newer, guard.Where{"id": 2}), guard.ErrNoRow)
	expect(t, guard.PresentToken(ctx, pool, newer, name), holdfast.ErrInvalid)
	if err := table.Update(ctx, pool, newer, row, guard.Set{"missing": 0}); err == nil || errors.Is(err, guard.ErrStale) {
		t.Fatalf("got %v, want the error of the database", err)
	}
	var balance int
	if err := db.Get(&balance, "SELECT balance FROM "+name); err != nil || balance != 70 {
		t.Fatal(balance, err)
	}
}

func TestGuardsWorkWithSqlx(t *testing.T) {
	db := open(t, "with_sqlx")
	tx := db.MustBegin()
	checkGuards(t, db, "with_sqlx", db, tx, tx.Commit)
}

func TestGuardsWorkWithPgx(t *testing.T) {
	db := open(t, "with_pgx")
	pool := must(pgxpool.Connect(t.Context(), os.Getenv("DATABASE_URL")))
	defer pool.Close()
	tx := must(pool.Begin(t.Context()))
	defer tx.Rollback(t.Context())
	checkGuards(t, db, "with_pgx", guard.Pgx(pool), guard.Pgx(tx), func() error { return tx.Commit(t.Context()) })
}

func TestALockLastsUntilTheCommitOfSqlx(t *testing.T) {
	locks := holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	tx := open(t, "early").MustBegin()
	defer tx.Rollback()

	expect(t, locks.WithLock(t.Context(), "early", func(ctx context.Context, held *holdfast.Held) error {
		return guard.PresentToken(ctx, tx, held, "early")
	}), nil)

	_, err := locks.Lock(t.Context(), "early", holdfast.NoWait())
	expect(t, err, holdfast.ErrNotAcquired)
	expect(t, tx.Commit(), nil)
	expect(t, must(locks.Lock(t.Context(), "early")).Release(), nil)
}

func TestALockLastsUntilTheCommitOfPgxAlsoAfterASavepoint(t *testing.T) {
	locks, ctx := holdfasttest.NewCluster().NewClient(), t.Context()
	defer locks.Close()
	open(t, "early_pgx")
	pool := must(pgxpool.Connect(ctx, os.Getenv("DATABASE_URL")))
	defer pool.Close()
	table := guard.Table{Dialect: guard.PostgreSQL, Name: "early_pgx"}
	tx := must(pool.Begin(ctx))
	defer tx.Rollback(ctx)

	expect(t, locks.WithLock(ctx, "early", func(ctx context.Context, held *holdfast.Held) error {
		return tx.BeginFunc(ctx, func(inner pgx.Tx) error {
			return table.Claim(ctx, guard.Pgx(inner), held, guard.Where{"id": 1})
		})
	}), nil)

	_, err := locks.Lock(ctx, "early", holdfast.NoWait())
	expect(t, err, holdfast.ErrNotAcquired)
	expect(t, tx.Commit(ctx), nil)
	expect(t, must(locks.Lock(ctx, "early", holdfast.MaxWait(time.Minute))).Release(), nil)
}

func TestALossEndsOnlyTheTransactionOfPgxInWhichItsGuardHasWritten(t *testing.T) {
	ctx, db := t.Context(), open(t, "lost_pgx")
	pool := must(pgxpool.Connect(ctx, os.Getenv("DATABASE_URL")+"&pool_max_conns=1"))
	defer pool.Close()
	table := guard.Table{Dialect: guard.PostgreSQL, Name: "lost_pgx"}

	for _, commitsFirst := range []bool{true, false} {
		locks := holdfasttest.NewCluster().NewClient()
		held, tx := must(locks.Lock(ctx, "lost")), must(pool.Begin(ctx))
		must(tx.Exec(ctx, "UPDATE lost_pgx SET last_fencing_token = NULL"))
		expect(t, table.Update(ctx, guard.Pgx(tx), held, guard.Where{"id": 1}, guard.Set{"balance": guard.Add(-30)}), nil)
		if commitsFirst {
			expect(t, tx.Commit(ctx), nil)
			tx = must(pool.Begin(ctx)) // on the same connection
		}
		locks.Close()
		expect(t, held.Err(), holdfast.ErrLost)
		if err := tx.Commit(ctx); (err == nil) != commitsFirst {
			t.Fatal(commitsFirst, err)
		}
	}

	var balance int
	if err := db.Get(&balance, "SELECT balance FROM lost_pgx"); err != nil || balance != 70 {
		t.Fatal(balance, err)
	}
}
