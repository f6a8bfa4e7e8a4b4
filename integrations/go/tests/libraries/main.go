// This driver runs the programs of GuardsIT. The class Steps there explains each step.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
	"github.com/jmoiron/sqlx"
	_ "github.com/mattn/go-sqlite3"

	"holdfast"
	"holdfast/guard"
	"holdfast/tests/database"
)

var (
	errFailed = errors.New("failed")
	locks     = must(holdfast.New(holdfast.Config{Timeout: time.Minute}))
	output    sync.Mutex
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// session is a pool or a transaction.
type session struct {
	handle guard.Handle
	exec   func(ctx context.Context, text string) error
	scan   func(ctx context.Context, text string, into *int64) error
	// locked runs a transaction under locks, or under a fence if one is given.
	locked func(ctx context.Context, names []string, fence guard.Fence, ttl time.Duration, work work) error
	own    func(ctx context.Context, work work) error
}

type work func(context.Context, session) error

func lockedWith[Tx any](db *guard.Database[Tx], wrap func(Tx) session) func(
	context.Context, []string, guard.Fence, time.Duration, work,
) error {
	return func(ctx context.Context, names []string, fence guard.Fence, ttl time.Duration, work work) error {
		inside := func(ctx context.Context, tx Tx) error {
			s := wrap(tx)
			s.locked = lockedWith(db, wrap)
			return work(ctx, s)
		}
		if fence != nil {
			return guard.TransactionUnder(ctx, fence, names[0], db, inside)
		}
		return guard.TransactionAll(ctx, locks, names, db, inside, holdfast.TTL(ttl))
	}
}

func ofSQL[H interface {
	guard.Handle
	QueryRowContext(context.Context, string, ...any) *sql.Row
}](handle H) session {
	return session{
		handle: handle,
		exec:   func(ctx context.Context, text string) error { _, err := handle.ExecContext(ctx, text); return err },
		scan: func(ctx context.Context, text string, into *int64) error {
			return handle.QueryRowContext(ctx, text).Scan(into)
		},
	}
}

func openSQL(address string, usesSqlx bool) (session, guard.Dialect) {
	var db *sql.DB
	dialect := guard.SQLite
	if parsed := must(url.Parse(address)); parsed.Scheme == "sqlite" {
		db = must(sql.Open("sqlite3", parsed.Path+"?_busy_timeout=60000"))
	} else {
		var err error
		db, dialect, err = database.Open(address)
		must(db, err)
	}
	s := ofSQL(db)
	if s.locked = lockedWith(guard.SQL(db, dialect), ofSQL[*sql.Tx]); usesSqlx {
		begin := func(ctx context.Context) (*sqlx.Tx, error) { return sqlx.NewDb(db, "postgres").BeginTxx(ctx, nil) }
		s.locked = lockedWith(guard.Begin(dialect, begin), ofSQL[*sqlx.Tx])
	}
	s.own = func(ctx context.Context, work work) error {
		tx := must(db.Begin())
		defer tx.Rollback()
		if err := work(ctx, ofSQL(tx)); err != nil {
			return err
		}
		return tx.Commit()
	}
	return s, dialect
}

func ofPgx[H interface {
	Query(context.Context, string, ...any) (pgx.Rows, error)
	QueryRow(context.Context, string, ...any) pgx.Row
}](handle H) session {
	return session{
		handle: guard.Pgx(handle),
		exec: func(ctx context.Context, text string) error {
			if err := handle.QueryRow(ctx, text).Scan(); !errors.Is(err, pgx.ErrNoRows) {
				return err
			}
			return nil
		},
		scan: func(ctx context.Context, text string, into *int64) error {
			return handle.QueryRow(ctx, text).Scan(into)
		},
	}
}

func openPgx(address string) session {
	pool := must(pgxpool.Connect(context.Background(), address+"?pool_max_conns=8"))
	s := ofPgx(pool)
	s.locked = lockedWith(guard.PgxPool(pool), ofPgx[pgx.Tx])
	s.own = func(ctx context.Context, work work) error {
		return pool.BeginFunc(context.Background(), func(tx pgx.Tx) error {
			inner := ofPgx(tx)
			inner.locked = lockedWith(guard.PgxPool(tx), ofPgx[pgx.Tx])
			return work(ctx, inner)
		})
	}
	return s
}

type program struct {
	id      int
	table   guard.Table
	balance int64
	proceed chan struct{}
}

func (p *program) all(ctx context.Context, steps []any, s session, fence guard.Fence) error {
	for _, step := range steps {
		if err := p.one(ctx, step.([]any), s, fence); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) one(ctx context.Context, step []any, s session, fence guard.Fence) error {
	first, second, body := step[1], step[2], step[3].([]any)
	inside := func(ctx context.Context, inner session) error { return p.all(ctx, body, inner, fence) }
	id, _ := first.(float64)
	row, where := guard.Where{"id": int(id)}, fmt.Sprint(" WHERE id = ", int(id))
	switch step[0] {
	case "transaction":
		var names []string
		for _, name := range first.([]any) {
			names = append(names, name.(string))
		}
		return s.locked(ctx, names, nil, time.Duration(second.(float64))*time.Millisecond, inside)
	case "under":
		return s.locked(context.WithoutCancel(ctx), []string{first.(string)}, fence, 0, inside)
	case "own":
		return s.own(ctx, inside)
	case "lock":
		options := []holdfast.Option{holdfast.TTL(10 * time.Minute)}
		if second == true {
			options = append(options, holdfast.Shared())
		}
		held := must(locks.Lock(ctx, first.(string), options...))
		return errors.Join(p.all(ctx, body, s, held), held.Release())
	case "token":
		return p.all(ctx, body, s, guard.BareToken(must(strconv.ParseInt(first.(string), 10, 64))))
	case "ignore":
		_ = inside(ctx, s)
		return nil
	case "release":
		return fence.(*holdfast.Held).Release()
	case "read":
		return s.scan(ctx, "SELECT balance FROM accounts"+where, &p.balance)
	case "write":
		return s.exec(ctx, fmt.Sprint("UPDATE accounts SET balance = ", p.balance-30, where))
	case "pay":
		return s.exec(ctx, "UPDATE accounts SET state = 'PAID'"+where)
	case "claim":
		return p.table.Claim(ctx, s.handle, fence, row, guard.Into{"balance": &p.balance})
	case "update":
		return p.table.Update(ctx, s.handle, fence, row, guard.Set{"balance": p.balance - 30})
	case "overwrite":
		row["balance >="] = 30
		overwrite := map[any]func(context.Context, guard.Handle, guard.Fence, guard.Where, guard.Set) error{
			false: p.table.Overwrite, true: p.table.OverwriteOnce}[second]
		return overwrite(ctx, s.handle, fence, row, guard.Set{"balance": guard.Add(-30), "state": "PAID"})
	case "sql":
		return s.exec(ctx, first.(string))
	case "pause":
		say(map[string]any{"id": p.id, "state": "paused"})
		<-p.proceed
		return nil
	case "fail":
		return errFailed
	}
	panic(step[0])
}

func kindOf(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, holdfast.ErrLost), errors.Is(err, holdfast.ErrReleased):
		return "LockLost"
	case errors.Is(err, holdfast.ErrInvalid):
		return "Refused"
	case errors.Is(err, errFailed):
		return "Failed"
	case errors.Is(err, guard.ErrStale):
		return "StaleToken"
	case errors.Is(err, guard.ErrNoRow):
		return "RowMissing"
	}
	return "Other"
}

func say(message map[string]any) {
	output.Lock()
	defer output.Unlock()
	fmt.Println(string(must(json.Marshal(message))))
}

func main() {
	type library struct {
		session
		dialect guard.Dialect
	}
	libraries, programs := map[string]library{}, map[int]*program{}
	for input := json.NewDecoder(os.Stdin); ; {
		var order struct {
			ID           int
			Library, URL string
			Steps        []any
		}
		if input.Decode(&order) != nil {
			return
		}
		if order.Steps == nil {
			programs[order.ID].proceed <- struct{}{}
			continue
		}
		l, isOpen := libraries[order.Library+order.URL]
		if !isOpen && order.Library == "pgx" {
			l = library{openPgx(order.URL), guard.PostgreSQL}
		} else if !isOpen {
			l.session, l.dialect = openSQL(order.URL, order.Library == "sqlx")
		}
		p := &program{id: order.ID, table: guard.Table{Dialect: l.dialect, Name: "accounts"}, proceed: make(chan struct{}, 1)}
		libraries[order.Library+order.URL], programs[order.ID] = l, p
		go func() {
			err := p.all(context.Background(), order.Steps, l.session, nil)
			say(map[string]any{"id": p.id, "state": "ended", "error": kindOf(err), "message": fmt.Sprint(err)})
		}()
	}
}
