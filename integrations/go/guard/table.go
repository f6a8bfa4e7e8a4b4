package guard

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"holdfast"
)

// Dialect is the kind of a database.
type Dialect int

const (
	PostgreSQL Dialect = iota + 1
	MySQL              // also MariaDB
)

// Table is a table whose rows store their newest token in a BIGINT column, which can be NULL. Names are quoted, so
// their case must be that of the database.
type Table struct {
	Dialect     Dialect // required
	Name        string  // such as "orders" or "shop.orders"
	TokenColumn string  // by default "last_fencing_token"
}

// Where selects one row by the values of its columns. nil, a nil pointer and a value such as an empty sql.NullString
// mean IS NULL. If it selects several rows, none is written.
type Where map[string]any

// Set has the new values of columns.
type Set map[string]any

// Add returns a value for [Set] that adds a number to the column.
func Add(amount any) any { return addition{amount} }

type addition struct{ amount any }

// Claim stores the token in a row and changes nothing else. From then on, earlier holders cannot write the row, so
// claim it before you read it. In a transaction, the row stays locked until the end, so plain statements for it are
// safe too.
func (t Table) Claim(ctx context.Context, db Handle, fence Fence, where Where) error {
	return (&update{Table: t, db: db, fence: fence, where: where}).run(ctx)
}

// Update changes one row and stores the token in the same statement, or fails with [ErrStale] or [ErrNoRow]. It does
// not protect what you have read before, unless you have claimed the row first.
func (t Table) Update(ctx context.Context, db Handle, fence Fence, where Where, set Set) error {
	return (&update{Table: t, db: db, fence: fence, where: where, set: set}).run(ctx)
}

// UpdateOnce is like [Table.Update], but also refuses the token that the row has. It is for a write that must not be
// repeated. Do not call Claim before it, because a claim counts as that one write.
func (t Table) UpdateOnce(ctx context.Context, db Handle, fence Fence, where Where, set Set) error {
	return (&update{Table: t, db: db, fence: fence, where: where, set: set, once: true}).run(ctx)
}

// The row can be added or changed between the update and the query that explains its failure.
const maxTries = 3

// update is one call of a guard. It has the rules of the guards for Java, Python and Node.js.
type update struct {
	Table
	db    Handle
	fence Fence
	where Where
	set   Set
	once  bool
}

func (u *update) run(ctx context.Context) (err error) {
	u.TokenColumn = cmp.Or(u.TokenColumn, "last_fencing_token")
	if err := u.checkArguments(); err != nil {
		return err
	}
	if err := begin(u.db, u.fence); err != nil {
		return err
	}
	if err := refuseHiddenTransaction(ctx, u.db, u.fence, u.Table); err != nil {
		return err
	}
	defer func() { err = note(u.db, u.fence, err) }()
	token := u.fence.Token()
	// MySQL locks the row first. A subquery in the update would take a shared lock, and two writers would deadlock.
	var before int64
	if u.Dialect == MySQL {
		if before, err = u.checkRow(ctx); err != nil {
			return err
		}
		if err := u.checkSnapshot(ctx, before); err != nil {
			return err
		}
	}
	for range maxTries {
		if err := u.fence.Err(); err != nil {
			return err
		}
		if isWritten, err := u.write(ctx); isWritten || err != nil {
			return err
		}
		// MySQL can count only the rows that have changed, and a row that has this token already can stay the same.
		canBeUnchanged := u.Dialect == MySQL && before == token
		if before, err = u.checkRow(ctx); err != nil || canBeUnchanged && before == token {
			return err
		}
	}
	return &holdfast.Error{Reason: "REFUSED", Message: "the write to " + u.Name +
		" was refused: the row has changed during each try, or a trigger or a policy skips the update"}
}

func (u *update) checkArguments() error {
	switch _, isPgx := u.db.(pgxHandle); {
	case u.Dialect != PostgreSQL && u.Dialect != MySQL:
		return invalid("Table.Dialect is %d; it must be guard.PostgreSQL or guard.MySQL", u.Dialect)
	case isPgx && u.Dialect != PostgreSQL:
		return invalid("Table.Dialect is guard.MySQL; it must be guard.PostgreSQL for pgx")
	case u.Name == "":
		return invalid("Table.Name is empty; it must be the name of a table")
	case len(u.where) == 0:
		return invalid("Where is empty; it must select one row of %s", u.Name)
	}
	for column := range u.set {
		if column == u.TokenColumn || u.Dialect == MySQL && strings.EqualFold(column, u.TokenColumn) {
			return invalid("Set contains %s; only the guard may set that column", column)
		}
	}
	return nil
}

func (u *update) write(ctx context.Context) (isWritten bool, err error) {
	s, token := u.updateStatement(), u.fence.Token()
	var stored []int64
	var count int64
	if u.Dialect == PostgreSQL {
		stored, err = queryNumbers(ctx, u.db, u.Name, s.text, s.values...)
		count = int64(len(stored))
	} else {
		count, err = u.execute(ctx, s)
		if err == nil && count == 1 && token > math.MaxInt32 {
			stored, err = u.readWritten(ctx)
		}
	}
	switch {
	case err != nil:
		return false, err
	case count > 1:
		return true, misuse(true, "Where selects several rows of %s, so %d were written; use a unique key", u.Name, count)
	// A column that is too small can store another number without an error, and would then accept late writes. Outside
	// of a transaction, a newer holder can have written before MySQL is asked.
	case len(stored) == 1 && (stored[0] < token || stored[0] > token && u.Dialect == PostgreSQL):
		return true, misuse(true, "the row was written, but %s of %s has stored %d for token %d; change its type to BIGINT",
			u.TokenColumn, u.Name, stored[0], token)
	}
	return count == 1, nil
}

func (u *update) execute(ctx context.Context, s *statement) (count int64, err error) {
	result, err := u.db.ExecContext(ctx, s.text, s.values...)
	if err == nil {
		count, err = result.RowsAffected()
	}
	if err != nil {
		return 0, failed(u.Name, err)
	}
	return count, nil
}

// readWritten finds the row by the values that it has after the update.
func (u *update) readWritten(ctx context.Context) ([]int64, error) {
	key := maps.Clone(u.where)
	for column, value := range u.set {
		if _, isAddition := value.(addition); isAddition {
			delete(key, column)
		} else if _, isKey := key[column]; isKey {
			key[column] = value
		}
	}
	if len(key) == 0 {
		return nil, nil
	}
	return u.read(ctx, key)
}

// checkRow returns the token of the row, or the reason why the row cannot be written.
func (u *update) checkRow(ctx context.Context) (int64, error) {
	tokens, err := u.read(ctx, u.where)
	switch token := u.fence.Token(); {
	case err != nil:
		return 0, err
	case len(tokens) > 1:
		return 0, misuse(false, "Where selects several rows of %s, so none was written; use a unique key", u.Name)
	case len(tokens) == 0:
		columns := strings.Join(slices.Sorted(maps.Keys(u.where)), ", ")
		return 0, &holdfast.Error{Err: ErrNoRow, Reason: "MISSING",
			Message: fmt.Sprintf("%s has no row with the given %s", u.Name, columns)}
	case tokens[0] > token || u.once && tokens[0] == token:
		return 0, &StaleError{Resource: u.Name, Token: token, Newest: tokens[0]}
	}
	return tokens[0], nil
}

// checkSnapshot refuses a write whose values or reason can come from a snapshot without the write of an earlier holder.
// MySQL reads the prefix as a comment, and older MariaDB lacks the variable. Both show the snapshot only to a plain
// read. That opens one, so mere additions do without it.
func (u *update) checkSnapshot(ctx context.Context, newest int64) error {
	if newest == 0 || newest == u.fence.Token() || len(u.set) == 0 {
		return nil
	}
	s := u.selectStatement(u.where)
	checked, unchecked := s.text, s.text
	isValue := func(it any) bool { _, isAddition := it.(addition); return !isAddition }
	if slices.ContainsFunc(slices.Collect(maps.Values(u.set)), isValue) {
		unchecked = strings.TrimSuffix(s.text, " FOR UPDATE")
		checked = unchecked + " /*M! FOR UPDATE */"
	}
	seen, err := queryNumbers(ctx, u.db, u.Name, "/*M! SET STATEMENT innodb_snapshot_isolation=ON FOR */ "+checked, s.values...)
	if isMySQLError(err, unknownVariable) {
		seen, err = queryNumbers(ctx, u.db, u.Name, unchecked, s.values...)
	}
	// Without a transaction, the row is not locked, and can have a newer token by now.
	if len(seen) > 0 && seen[0] >= newest || err != nil && !isMySQLError(err, changedSinceSnapshot) {
		return err
	}
	return &holdfast.Error{Err: ErrStale, Reason: "STALE", Message: "the write to " + u.Name + " was refused, because the row" +
		" has changed since the snapshot of this transaction. Roll back and try again, and claim the row before you read it"}
}

func (u *update) read(ctx context.Context, where Where) ([]int64, error) {
	s := u.selectStatement(where)
	return queryNumbers(ctx, u.db, u.Name, s.text, s.values...)
}
