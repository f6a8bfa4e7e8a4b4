package tests

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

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

// rewriting removes a text from each query.
type rewriting struct {
	*sql.Tx
	part string
}

func (r rewriting) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	return r.Tx.QueryContext(ctx, strings.ReplaceAll(query, r.part, ""), args...)
}

func TestGuardsRefuseAnAdditionAfterAnOldSnapshotAndValuesAlsoWithOtherServers(t *testing.T) {
	db, dialect := open(t, "MYSQL_URL")
	ctx, table, token := t.Context(), guard.Table{Dialect: dialect, Name: "go_old"}, int64(0)
	must(db.Exec("CREATE TABLE go_old (id int PRIMARY KEY, n int, last_fencing_token bigint) SELECT 1 AS id, 0 AS n"))
	defer db.Exec("DROP TABLE go_old")
	// Without "M!", the server behaves like MySQL, and without "snapshot_" like an older MariaDB.
	for part, value := range map[string]any{"": guard.Add(1), "M!": 1, "snapshot_": 1} {
		write := func(db guard.Handle) error {
			token++
			return table.Update(ctx, db, guard.BareToken(token), guard.Where{"id": 1}, guard.Set{"n": value})
		}
		for _, isOld := range []bool{true, false} {
			tx := rewriting{must(db.Begin()), part}
			must(tx.Exec("SELECT n FROM go_old"))
			if isOld {
				expect(t, write(db), nil, "")
			}
			if err := write(tx); isOld != strings.Contains(fmt.Sprint(err), "has changed since") || !isOld && err != nil {
				t.Error(part, isOld, err)
			}
			tx.Rollback()
		}
	}
}

// overtaken runs a function before each check of the snapshot.
type overtaken struct {
	*sql.DB
	write func()
}

func (o overtaken) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if strings.Contains(query, "snapshot_") {
		o.write()
	}
	return o.DB.QueryContext(ctx, query, args...)
}

func TestGuardsTakeAConcurrentWriteOfTheSameHolderForNoOldSnapshot(t *testing.T) {
	db, dialect := open(t, "MYSQL_URL")
	must(db.Exec("CREATE TABLE go_both (id int PRIMARY KEY) SELECT 1 AS id, 0 AS n, 1 AS last_fencing_token"))
	defer db.Exec("DROP TABLE go_both")
	write := func(db guard.Handle) {
		table := guard.Table{Dialect: dialect, Name: "go_both"}
		expect(t, table.Update(t.Context(), db, guard.BareToken(2), guard.Where{"id": 1}, guard.Set{"n": guard.Add(1)}), nil, "")
	}
	write(overtaken{db, func() { write(db) }})
}

func TestGuardsKeepALockUntilTheEndOfASlowCommit(t *testing.T) {
	db, dialect := open(t, "DATABASE_URL")
	ctx, locks := t.Context(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	must(db.Exec(`CREATE TABLE go_slow AS SELECT 1 AS id, 0::bigint AS last_fencing_token;
		CREATE FUNCTION go_slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER go_slow AFTER UPDATE ON go_slow INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION go_slow()`))
	defer db.Exec("DROP TABLE go_slow; DROP FUNCTION go_slow")
	delay, tx, committed := must(db.Begin()), must(db.Begin()), make(chan error, 1)
	defer delay.Rollback()
	must(delay.Exec("SELECT pg_advisory_xact_lock(7)"))
	expect(t, locks.WithLock(ctx, "slow", func(ctx context.Context, held *holdfast.Held) error {
		return guard.Table{Dialect: dialect, Name: "go_slow"}.Claim(ctx, rewriting{Tx: tx}, held, guard.Where{"id": 1})
	}), nil, "")

	go func() { committed <- tx.Commit() }()

	_, err := locks.Lock(ctx, "slow", holdfast.MaxWait(300*time.Millisecond))
	expect(t, err, holdfast.ErrNotAcquired, "")
	delay.Rollback()
	expect(t, <-committed, nil, "")
	expect(t, must(locks.Lock(ctx, "slow", holdfast.MaxWait(time.Minute))).Release(), nil, "")
}
