package tests

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"holdfast"
	"holdfast/guard"
	"holdfast/holdfasttest"
	"tests/database"
)

// The rules that all languages share are in GuardScenariosIT, which also runs these tests.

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
		err := table.Claim(t.Context(), conn, guard.BareToken(1<<40+5), guard.Where{"id": 1})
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
	expect(t, guard.PresentToken(ctx, db, guard.BareToken(7), "go/present"), holdfast.ErrInvalid, "*sql.DB")
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(7), "go/present"), holdfast.ErrInvalid, "in no transaction")
	must(conn.ExecContext(ctx, "BEGIN"))
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(8), "go/present"), nil, "")
	must(conn.ExecContext(ctx, "COMMIT"))
	expect(t, guard.PresentToken(ctx, conn, guard.BareToken(7), "go/present"), guard.ErrStale, "the newest one is 8")
}

func TestGuardsRefuseAnUnknownHandleOnlyInATransaction(t *testing.T) {
	type traced struct{ guard.Handle }
	onBothDatabases(t, "bigint", func(t *testing.T, conn *sql.Conn, table guard.Table) {
		ctx, locks, row := t.Context(), holdfasttest.NewCluster().NewClient(), guard.Where{"id": 1}
		defer locks.Close()
		held := must(locks.Lock(ctx, "traced"))
		expect(t, table.Claim(ctx, traced{conn}, held, row), nil, "")
		tx := must(conn.BeginTx(ctx, nil))
		defer tx.Rollback()
		expect(t, table.Claim(ctx, traced{tx}, held, row), holdfast.ErrInvalid, "pass the *sql.Tx")
	})
}

func TestGuardsOpenNoSnapshotOfMariaDBAndRefuseAnOldOne(t *testing.T) {
	db, dialect := open(t, "MYSQL_URL")
	ctx, table := t.Context(), guard.Table{Dialect: dialect, Name: "go_snapshots"}
	must(db.Exec("CREATE TABLE go_snapshots (id int PRIMARY KEY, balance int, last_fencing_token bigint)"))
	defer db.Exec("DROP TABLE go_snapshots")
	must(db.Exec("INSERT INTO go_snapshots VALUES (1, 100, 1), (2, 100, 1), (3, 100, 1)"))
	set := func(db guard.Handle, token int64, id, balance int) error {
		return table.Update(ctx, db, guard.BareToken(token), guard.Where{"id": id}, guard.Set{"balance": balance})
	}
	tx := must(db.Begin())
	defer tx.Rollback()

	expect(t, set(tx, 2, 1, 70), nil, "")
	expect(t, set(db, 3, 2, 70), nil, "")
	var balance int
	if err := tx.QueryRow("SELECT balance FROM go_snapshots WHERE id = 2").Scan(&balance); balance != 70 {
		t.Fatal(balance, err)
	}

	expect(t, set(db, 4, 3, 70), nil, "")
	if err := set(tx, 5, 3, 70); !errors.Is(err, guard.ErrStale) && !strings.Contains(fmt.Sprint(err), "Error 1020") {
		t.Fatal(err)
	}
}
