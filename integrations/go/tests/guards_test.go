package tests

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"sync"
	"testing"

	"holdfast"
	"holdfast/guard"
	"holdfast/holdfasttest"
	"tests/database"
)

// The rules that all languages share are in GuardsIT, which also runs these tests.

const largeToken = 1<<60 + 5

func open(t *testing.T, variable string) (*sql.DB, guard.Dialect) {
	db, dialect, err := database.Open(os.Getenv(variable))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db, dialect
}

// onBothDatabases gives a test a connection with a table that has the row 1. The names need quotes.
func onBothDatabases(t *testing.T, tokenType string, test func(*testing.T, *sql.Conn, guard.Table)) {
	for _, variable := range []string{"DATABASE_URL", "MYSQL_URL"} {
		t.Run(variable, func(t *testing.T) {
			db, dialect := open(t, variable)
			conn := must(db.Conn(t.Context()))
			defer conn.Close()
			if dialect == guard.MySQL {
				must(conn.ExecContext(t.Context(), "SET sql_mode = 'ANSI_QUOTES'"))
			}
			must(conn.ExecContext(t.Context(), `CREATE TABLE "go ""or`+"`"+`der" (id int, "select" text, fence `+tokenType+")"))
			defer conn.ExecContext(t.Context(), `DROP TABLE "go ""or`+"`"+`der"`)
			must(conn.ExecContext(t.Context(), `INSERT INTO "go ""or`+"`"+`der" (id) VALUES (1)`))
			test(t, conn, guard.Table{Dialect: dialect, Name: "go \"or`der", TokenColumn: "fence"})
		})
	}
}

func TestGuardsQuoteNamesMatchNullAndChangeTheKey(t *testing.T) {
	onBothDatabases(t, "bigint", func(t *testing.T, conn *sql.Conn, table guard.Table) {
		ctx, token := t.Context(), guard.BareToken(largeToken)
		isNew := guard.Where{"id": 1, "select": nil}
		for _, null := range []any{(*string)(nil), sql.NullString{}, &sql.Null[string]{}, (*sql.NullString)(nil)} {
			expect(t, table.Claim(ctx, conn, token, guard.Where{"id": 1, "select": null}), nil, "")
		}
		expect(t, table.Claim(ctx, conn, token, guard.Where{"id <": 2, "select !=": nil}), guard.ErrNoRow, "")
		expect(t, table.Update(ctx, conn, token, isNew, guard.Set{"select": "it's", "id": guard.Add(1)}), nil, "")
		expect(t, table.Claim(ctx, conn, token, isNew), guard.ErrNoRow, "no row with the given id, select")
		expect(t, table.Claim(ctx, conn, token, guard.Where{"id": 2, "select": "it's"}), nil, "")
		expect(t, table.Claim(ctx, conn, guard.BareToken(largeToken-1), guard.Where{"id": 2}), guard.ErrStale, "is stale")
	})
}

func TestGuardsCompareTokensInATextColumnAsNumbers(t *testing.T) {
	onBothDatabases(t, "varchar(30)", func(t *testing.T, conn *sql.Conn, table guard.Table) {
		row := guard.Where{"id": 1}
		expect(t, table.Claim(t.Context(), conn, guard.BareToken(9), row), nil, "")
		expect(t, table.Claim(t.Context(), conn, guard.BareToken(10), row), nil, "")
		expect(t, table.Claim(t.Context(), conn, guard.BareToken(9), row), guard.ErrStale, "the newest one is 10")
	})
}

func TestGuardsReportAColumnThatCannotStoreTheToken(t *testing.T) {
	onBothDatabases(t, "float4", func(t *testing.T, conn *sql.Conn, table guard.Table) {
		err := table.Claim(t.Context(), conn, guard.BareToken(3_000_000_001), guard.Where{"id": 1})
		expect(t, err, holdfast.ErrInvalid, "change its type to BIGINT")
		if details := new(holdfast.Error); !errors.As(err, &details) || !details.MayHaveHappened {
			t.Error("the error does not say that the row was written")
		}
	})
}

func TestGuardsPresentOnlyToATransaction(t *testing.T) {
	db, _ := open(t, "DATABASE_URL")
	ctx, conn := t.Context(), must(db.Conn(t.Context()))
	defer conn.Close()
	expect(t, guard.PresentToken(ctx, db, guard.BareToken(7), "go/present"), holdfast.ErrInvalid, "in no transaction")
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(7), "go/present"), holdfast.ErrInvalid, "in no transaction")
	must(conn.ExecContext(ctx, "BEGIN"))
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(8), "go/present"), nil, "")
	must(conn.ExecContext(ctx, "COMMIT"))
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(7), "go/present"), guard.ErrStale, "the newest one is 8")
}

func TestGuardsLetTheNestedCallsOfGoroutinesTakeTurnsAndRollBackAfterAPanic(t *testing.T) {
	db, dialect := open(t, "DATABASE_URL")
	locks := holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	must(db.Exec("CREATE TABLE go_turns AS SELECT 0 AS n"))
	defer db.Exec("DROP TABLE go_turns")
	locked := func(ctx context.Context, work func(context.Context, *sql.Tx) error) error {
		return guard.Transaction(ctx, locks, "go/turns", guard.SQL(db, dialect), work)
	}
	increment := func(_ context.Context, tx *sql.Tx) error {
		var n int
		return errors.Join(tx.QueryRow("SELECT n FROM go_turns").Scan(&n), failure(tx.Exec("UPDATE go_turns SET n = $1", n+1)))
	}

	expect(t, locked(t.Context(), func(ctx context.Context, _ *sql.Tx) error {
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() { _ = locked(ctx, increment) })
		}
		all.Wait()
		return nil
	}), nil, "")
	func() {
		defer func() { _ = recover() }()
		_ = locked(t.Context(), func(ctx context.Context, tx *sql.Tx) error { panic(increment(ctx, tx)) })
	}()

	expect(t, locked(t.Context(), increment), nil, "")
	var n int
	if err := db.QueryRow("SELECT n FROM go_turns").Scan(&n); n != 9 {
		t.Fatal(n, err)
	}
}

func TestGuardsRunNoNestedCallAfterTheFailureOfAnother(t *testing.T) {
	db, dialect := open(t, "DATABASE_URL")
	locks := holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	locked := func(ctx context.Context, work func(context.Context, *sql.Tx) error) error {
		return guard.Transaction(ctx, locks, "go/failure", guard.SQL(db, dialect), work)
	}

	err := locked(t.Context(), func(ctx context.Context, _ *sql.Tx) error {
		if err := locked(ctx, func(context.Context, *sql.Tx) error { return sql.ErrNoRows }); err != sql.ErrNoRows {
			t.Errorf("got %#v, want the error of the work itself", err)
		}
		return locked(ctx, func(context.Context, *sql.Tx) error { return errors.New("it has run") })
	})

	expect(t, err, holdfast.ErrInvalid, "a nested call has failed")
}
