// Guard-driver runs the programs of GuardScenariosIT and BankIT, whose class Steps describes the steps. It reads and
// writes lines of JSON.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"

	"holdfast"
	"holdfast/guard"
	"tests/database"
)

type command struct {
	ID       int
	URL      string
	Steps    []step
	Continue int
}

var errFailed = errors.New("the application has failed")

func main() {
	warnings := slog.NewJSONHandler(os.Stdout, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.MessageKey {
			a.Key = "warning"
		}
		return a
	}})
	locks, err := holdfast.New(holdfast.Config{Timeout: time.Minute, Logger: slog.New(warnings)})
	if err != nil {
		log.Fatal(err)
	}
	pools, programs := map[string]*program{}, map[int]*program{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var c command
		if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
			log.Fatal(err)
		}
		if c.Continue != 0 {
			programs[c.Continue].resume <- struct{}{}
			continue
		}
		if pools[c.URL] == nil {
			db, dialect, err := database.Open(c.URL)
			if err != nil {
				log.Fatal(err)
			}
			db.SetMaxOpenConns(8)
			pools[c.URL] = &program{locks: locks, db: db, accounts: guard.Table{Dialect: dialect, Name: "accounts"}}
		}
		p := *pools[c.URL]
		p.id, p.resume, p.balances = c.ID, make(chan struct{}, 1), map[int64]int64{}
		programs[c.ID] = &p
		go func() { report(ending(c.ID, p.run(context.Background(), c.Steps, scope{handle: p.db}))) }()
	}
}

func report(message map[string]any) { json.NewEncoder(os.Stdout).Encode(message) }

// ending gives errors the names that the other clients have.
func ending(id int, err error) map[string]any {
	result := map[string]any{"id": id, "state": "ended"}
	if err == nil {
		return result
	}
	var stale *guard.StaleError
	var details *holdfast.Error
	switch result["message"] = err.Error(); {
	case errors.Is(err, holdfast.ErrLost), errors.Is(err, holdfast.ErrReleased):
		result["error"] = "LockLost"
	case errors.As(err, &stale):
		result["error"], result["token"], result["newest"] = "StaleToken", fmt.Sprint(stale.Token), fmt.Sprint(stale.Newest)
	case errors.Is(err, guard.ErrStale):
		result["error"] = "StaleToken"
	case errors.Is(err, holdfast.ErrNotAcquired):
		result["error"] = "NotAcquired"
	case errors.Is(err, guard.ErrNoRow):
		result["error"] = "RowMissing"
	case errors.As(err, &details) && details.Reason == "USAGE":
		result["error"] = "UsageError"
	case errors.Is(err, holdfast.ErrInvalid):
		result["error"] = "InvalidArgument"
	case errors.Is(err, errFailed):
		result["error"] = "Failed"
	default:
		result["error"] = "Other"
	}
	return result
}

// step is a verb and its arguments.
type step []json.RawMessage

func argument[T any](s step, position int) (value T) {
	if err := json.Unmarshal(s[position], &value); err != nil {
		log.Fatal(err)
	}
	return value
}

// scope is what the enclosing steps have given to a step.
type scope struct {
	handle    guard.Handle
	fence     guard.Fence
	isUnknown bool
}

type program struct {
	locks    *holdfast.Client
	db       *sql.DB
	accounts guard.Table
	id       int
	resume   chan struct{}
	balances map[int64]int64
}

func (p *program) run(ctx context.Context, steps []step, in scope) error {
	for _, s := range steps {
		if err := p.step(ctx, s, in); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) step(ctx context.Context, s step, in scope) error {
	body := func(ctx context.Context, in scope) error { return p.run(ctx, argument[[]step](s, len(s)-1), in) }
	switch verb := argument[string](s, 0); verb {
	case "lock":
		return p.locks.WithLockAll(ctx, argument[[]string](s, 1), func(ctx context.Context, held *holdfast.Held) error {
			in.fence = held
			return body(ctx, in)
		}, holdfast.TTL(argument[time.Duration](s, 2)*time.Millisecond))
	case "token":
		token, _ := argument[json.Number](s, 1).Int64()
		in.fence = guard.BareToken(token)
		return body(ctx, in)
	case "release":
		return in.fence.(*holdfast.Held).Release()
	case "transaction":
		return p.inTransaction(ctx, in, body)
	case "fenced", "fenced-commit":
		// The guard never commits, so the application begins a transaction if it has none.
		return p.inTransaction(ctx, in, func(ctx context.Context, in scope) error {
			if err := guard.PresentToken(ctx, p.forGuard(in), in.fence, argument[string](s, 1)); err != nil {
				return err
			}
			return body(ctx, in)
		})
	case "unknown-handle":
		in.isUnknown = true
		return body(ctx, in)
	case "try":
		_ = body(ctx, in)
		return nil
	case "fail":
		return errFailed
	case "pause":
		report(map[string]any{"id": p.id, "state": "paused"})
		<-p.resume
		return nil
	default:
		return p.statement(ctx, verb, s, in)
	}
}

func (p *program) statement(ctx context.Context, verb string, s step, in scope) (err error) {
	account := func() guard.Where { return guard.Where{"id": argument[int64](s, 1)} }
	balance := func() int64 { return p.balances[argument[int64](s, 1)] + argument[int64](s, 2) }
	switch verb {
	case "sql":
		_, err = in.handle.ExecContext(ctx, argument[string](s, 1))
	case "claim":
		err = p.accounts.Claim(ctx, p.forGuard(in), in.fence, account())
	case "read":
		id, value := argument[int64](s, 1), int64(0)
		err = in.handle.(interface {
			QueryRowContext(context.Context, string, ...any) *sql.Row
		}).QueryRowContext(ctx, fmt.Sprint("SELECT balance FROM accounts WHERE id = ", id)).Scan(&value)
		p.balances[id] = value
	case "write":
		err = p.accounts.Update(ctx, p.forGuard(in), in.fence, account(), guard.Set{"balance": balance()})
	case "store":
		text := fmt.Sprintf("UPDATE accounts SET balance = %d WHERE id = %d", balance(), argument[int64](s, 1))
		_, err = in.handle.ExecContext(ctx, text)
	case "add":
		update := p.accounts.Update
		if argument[bool](s, 4) {
			update = p.accounts.UpdateOnce
		}
		where := guard.Where{argument[string](s, 1): argument[int64](s, 2)}
		err = update(ctx, p.forGuard(in), in.fence, where, guard.Set{"balance": guard.Add(argument[int64](s, 3))})
	default:
		err = errors.New("unknown step " + verb)
	}
	return err
}

func (p *program) forGuard(in scope) guard.Handle {
	if in.isUnknown {
		return struct{ guard.Handle }{p.db}
	}
	return in.handle
}

// inTransaction runs work in a new transaction, or in a savepoint of the open one.
func (p *program) inTransaction(ctx context.Context, in scope, work func(context.Context, scope) error) error {
	if errors.Is(context.Cause(ctx), holdfast.ErrReleased) {
		ctx = context.WithoutCancel(ctx) // so that the guard refuses, and not database/sql
	}
	if tx, ok := in.handle.(*sql.Tx); ok {
		if _, err := tx.ExecContext(ctx, "SAVEPOINT nested"); err != nil {
			return err
		}
		err := work(ctx, in)
		if err != nil {
			tx.Exec("ROLLBACK TO SAVEPOINT nested")
		}
		tx.Exec("RELEASE SAVEPOINT nested")
		return err
	}
	tx, err := p.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	in.handle = tx
	if err := work(ctx, in); err != nil {
		return err
	}
	return tx.Commit()
}
