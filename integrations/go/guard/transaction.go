package guard

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"holdfast"
)

// maxStarts is the maximum number of attempts to begin a transaction. Each conflict means that another transaction has
// committed, so few attempts are enough.
const maxStarts = 20

// Database begins the transactions of [Transaction]. [SQL], [Begin] and [PgxPool] create one.
type Database[Tx any] struct {
	dialect Dialect
	pool    any // a nested call joins only a transaction of the same pool
	begin   func(context.Context) (open[Tx], error)
	refusal error
}

// open is a transaction of any library.
type open[Tx any] struct {
	tx               Tx
	handle           Handle
	commit, rollback func() error
}

// SQL adapts a pool of database/sql for [Transaction].
func SQL(db *sql.DB, dialect Dialect) *Database[*sql.Tx] {
	adapted := Begin(dialect, func(ctx context.Context) (*sql.Tx, error) { return db.BeginTx(ctx, nil) })
	adapted.pool = db
	return adapted
}

// Begin adapts a function that begins a new transaction, for example with an isolation level, or with sqlx.
func Begin[Tx interface {
	Handle
	Commit() error
	Rollback() error
}](dialect Dialect, begin func(context.Context) (Tx, error)) *Database[Tx] {
	db := &Database[Tx]{dialect: dialect, refusal: dialect.check("the dialect")}
	db.pool, db.begin = db, func(ctx context.Context) (open[Tx], error) {
		tx, err := begin(ctx)
		return open[Tx]{tx, tx, func() error { return tx.Commit() }, func() error { return tx.Rollback() }}, err
	}
	return db
}

// Transaction takes a lock, begins a transaction, presents the token as its first statement, runs work, commits, and
// releases the lock. It returns nil after the commit, even if the lock was lost afterwards. The transaction is rolled
// back if work returns an error or panics, or if the client knows before the commit that the lock is lost. The database
// needs the table that the SQL of "holdfast guard" creates.
//
// A nested call, which uses the context that work receives, joins this transaction if the outer call already holds all
// its locks. Nested calls run one at a time, and if one fails, the transaction cannot commit. A nested call for another
// lock is refused.
func Transaction[Tx any](
	ctx context.Context, locks *holdfast.Client, name string, db *Database[Tx], work func(context.Context, Tx) error,
	opts ...holdfast.Option,
) error {
	return TransactionAll(ctx, locks, []string{name}, db, work, opts...)
}

// TransactionAll is like [Transaction] for several locks, which it takes all at once.
func TransactionAll[Tx any](
	ctx context.Context, locks *holdfast.Client, names []string, db *Database[Tx], work func(context.Context, Tx) error,
	opts ...holdfast.Option,
) error {
	if isNested, err := join(ctx, names, db, work); isNested || db.refusal != nil {
		return cmp.Or(err, db.refusal)
	}
	isCommitted := false
	err := locks.WithLockAll(ctx, names, func(ctx context.Context, held *holdfast.Held) error {
		err := transact(ctx, held, names, db, work)
		isCommitted = err == nil
		return err
	}, opts...)
	if isCommitted {
		return nil
	}
	return err
}

// TransactionUnder is like [Transaction] for a lock that the program holds, for example as a leader.
func TransactionUnder[Tx any](
	ctx context.Context, fence Fence, name string, db *Database[Tx], work func(context.Context, Tx) error,
) error {
	if isNested, err := join(ctx, []string{name}, db, work); isNested || db.refusal != nil {
		return cmp.Or(err, db.refusal)
	}
	return transact(ctx, fence, []string{name}, db, work)
}

// transact runs work in a transaction. If the start fails with a serialization failure or a deadlock, it retries with a
// new transaction. That is safe, because no code of the program has run yet.
func transact[Tx any](
	ctx context.Context, fence Fence, names []string, db *Database[Tx], work func(context.Context, Tx) error,
) error {
	for starts := 1; ; starts++ {
		hasBegun, err := transactOnce(ctx, fence, names, db, work)
		if hasBegun || starts == maxStarts || !isKind(err, conflict) {
			return err
		}
	}
}

func transactOnce[Tx any](
	ctx context.Context, fence Fence, names []string, db *Database[Tx], work func(context.Context, Tx) error,
) (hasBegun bool, err error) {
	// If ctx ends before the commit, the transaction is rolled back. Once the commit has begun, ctx must not interrupt
	// it.
	untilCommit, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stopCancel := context.AfterFunc(ctx, cancel)
	defer stopCancel()
	title := strings.Join(names, ", ")
	t, err := db.begin(untilCommit)
	if err != nil {
		return false, errors.Join(failed(title, err), context.Cause(ctx))
	}
	defer t.rollback()
	if err := present(ctx, t.handle, db.dialect, fence, names); err != nil {
		return false, err
	}
	if _, err := execute(ctx, t.handle, title, &statement{text: "SAVEPOINT holdfast_transaction"}); err != nil {
		return false, err
	}
	s := &scope{pool: db.pool, tx: t.tx, names: names, failure: new(atomic.Pointer[error])}
	if err := s.run(ctx, func(ctx context.Context) error { return work(ctx, t.tx) }); err != nil {
		return true, err
	}
	if err := s.requireSuccess(); err != nil {
		return true, err
	}
	// Releasing the savepoint fails if the transaction has failed or ended. Without this check, a commit after an
	// ignored error could report success although the database has rolled back.
	_, err = execute(ctx, t.handle, title, &statement{text: "RELEASE SAVEPOINT holdfast_transaction"})
	switch {
	case fence.Err() != nil:
		return true, fence.Err()
	case !stopCancel():
		return true, context.Cause(ctx)
	case err != nil:
		return true, misuse(true, "the transaction had failed or ended before its work returned. The work must not ignore"+
			" the error of a statement, commit or roll back (%v)", errors.Unwrap(err))
	}
	if err := t.commit(); err != nil {
		return true, fmt.Errorf("holdfast: the commit under %s failed: %w", title, err)
	}
	return true, nil
}

// scope is the running work of a transaction, or of a nested call that has joined it.
type scope struct {
	pool, tx any
	names    []string
	failure  *atomic.Pointer[error]
	outer    *scope

	turn     sync.Mutex // each nested call expects to have the lock for itself
	hasEnded atomic.Bool
}

type scopeKey struct{}

var errPanic = errors.New("it has panicked")

func (s *scope) run(ctx context.Context, work func(context.Context) error) (err error) {
	err = errPanic
	defer func() {
		if failure := err; failure != nil {
			s.failure.CompareAndSwap(nil, &failure)
		}
		// Wait for a nested call that is still running in another goroutine.
		s.turn.Lock()
		defer s.turn.Unlock()
		s.hasEnded.Store(true)
	}()
	return work(context.WithValue(ctx, scopeKey{}, s))
}

func (s *scope) requireSuccess() error {
	if failure := s.failure.Load(); failure != nil {
		return misuse(false, "the transaction is rolled back, because its work or a nested call has failed: %v", *failure)
	}
	return nil
}

func join[Tx any](
	ctx context.Context, names []string, db *Database[Tx], work func(context.Context, Tx) error,
) (isNested bool, err error) {
	outer, _ := ctx.Value(scopeKey{}).(*scope)
	for ; outer != nil; outer = outer.outer {
		if outer.hasEnded.Load() {
			continue
		}
		own := strings.Join(outer.names, ", ")
		if slices.ContainsFunc(names, func(it string) bool { return !slices.Contains(outer.names, it) }) {
			return true, misuse(false, "cannot lock %s inside the transaction of %s, which can have read old values; name"+
				" all locks in the outer call", strings.Join(names, ", "), own)
		}
		if outer.pool != db.pool {
			return true, misuse(false, "cannot join the transaction of %s with another database; call this after its work", own)
		}
		if isNested, err := outer.nest(ctx, func(ctx context.Context) error { return work(ctx, outer.tx.(Tx)) }); isNested {
			return true, err
		}
	}
	return false, nil
}

// nest waits for the turn of a nested call, and runs its work. It returns false, and runs nothing, if the scope has
// ended meanwhile.
func (s *scope) nest(ctx context.Context, work func(context.Context) error) (bool, error) {
	s.turn.Lock()
	defer s.turn.Unlock()
	if s.hasEnded.Load() {
		return false, nil
	}
	// Refuse the nested call if the transaction has failed. After a deadlock, MariaDB has already rolled back, so each
	// further statement would be committed on its own, without the guard.
	if err := s.requireSuccess(); err != nil {
		return true, err
	}
	return true, (&scope{pool: s.pool, tx: s.tx, names: s.names, failure: s.failure, outer: s}).run(ctx, work)
}
