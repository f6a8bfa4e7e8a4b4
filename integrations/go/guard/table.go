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

// Table is a table whose rows store their newest token in a BIGINT column, which can be NULL. Names are quoted, so
// their case must be that of the database.
type Table struct {
	Dialect     Dialect // required
	Name        string  // such as "orders" or "shop.orders"
	TokenColumn string  // by default "last_fencing_token"
}

// Where selects one row by the values of its columns. nil, a nil pointer and a value such as an empty sql.NullString
// mean IS NULL. A key can end with a comparison, as in "balance >=". If it selects several rows, none is written.
type Where map[string]any

// Set has the new values of columns.
type Set map[string]any

// Add returns a value for [Set] that adds a number to the column.
func Add(amount any) any { return addition{amount} }

type addition struct{ amount any }

// Into has a pointer for each column that a claim reads, as in Into{"balance": &balance}.
type Into map[string]any

// Claim stores the token in a row and reads its current values, or fails with [ErrStale] or [ErrNoRow]. From then on,
// earlier holders cannot write the row. In a transaction, the row stays locked until the end, so plain statements for
// it are safe too.
func (t Table) Claim(ctx context.Context, db Handle, fence Fence, where Where, into ...Into) error {
	u := &update{Table: t, db: db, fence: fence, where: where}
	if err := u.run(ctx); err != nil || len(into) == 0 {
		return err
	}
	all := Into{}
	for _, it := range into {
		maps.Copy(all, it)
	}
	_, err := u.checkRow(ctx, all)
	return err
}

// Update changes a row that this holder has claimed, in this transaction or an earlier one. Without that claim, it
// fails with holdfast.ErrInvalid, and otherwise like [Table.Claim].
func (t Table) Update(ctx context.Context, db Handle, fence Fence, where Where, set Set) error {
	return (&update{Table: t, db: db, fence: fence, where: where, set: set, needsClaim: true}).run(ctx)
}

// Overwrite is like [Table.Update], but needs no claim. Use it only for a write that depends on no earlier read.
func (t Table) Overwrite(ctx context.Context, db Handle, fence Fence, where Where, set Set) error {
	return (&update{Table: t, db: db, fence: fence, where: where, set: set}).run(ctx)
}

// OverwriteOnce is like [Table.Overwrite], but also refuses the token that the row has. It is for a write that must not
// be repeated. A claim counts as that one write.
func (t Table) OverwriteOnce(ctx context.Context, db Handle, fence Fence, where Where, set Set) error {
	return (&update{Table: t, db: db, fence: fence, where: where, set: set, once: true}).run(ctx)
}

// The row can be added or changed between the update and the query that explains its failure.
const maxTries = 3

// update is one claim or write. It has the rules of the guards for Java, Python and Node.js.
type update struct {
	Table
	db               Handle
	fence            Fence
	where            Where
	set              Set
	needsClaim, once bool
}

func (u *update) run(ctx context.Context) (err error) {
	u.TokenColumn = cmp.Or(u.TokenColumn, "last_fencing_token")
	if err := cmp.Or(u.checkArguments(), check(u.db, u.fence)); err != nil {
		return err
	}
	token := u.fence.Token()
	// In MySQL, check the row with a separate locking query first. A subquery in the update would take a shared lock
	// before the exclusive one, and two writers would deadlock.
	var before int64
	if u.Dialect == MySQL {
		if before, err = u.checkRow(ctx, nil); err != nil {
			return err
		}
	}
	for range maxTries {
		if isWritten, err := u.write(ctx); isWritten || err != nil {
			return err
		}
		// MySQL can count only the rows that have changed, and a row that has this token already can stay the same.
		canBeUnchanged := u.Dialect == MySQL && before == token
		if before, err = u.checkRow(ctx, nil); err != nil || canBeUnchanged && before == token {
			return err
		}
	}
	return &holdfast.Error{Reason: "REFUSED", Message: "the write to " + u.Name +
		" was refused: the row has changed during each try, or a trigger or a policy skips the update"}
}

func (u *update) checkArguments() error {
	if err := u.Dialect.check("Table.Dialect"); err != nil {
		return err
	}
	switch _, isPgx := u.db.(pgxHandle); {
	case isPgx && u.Dialect != PostgreSQL:
		return invalid("Table.Dialect is %d; it must be guard.PostgreSQL for pgx", u.Dialect)
	case u.Name == "":
		return invalid("Table.Name is empty; it must be the name of a table")
	case len(u.where) == 0:
		return invalid("Where is empty; it must select one row of %s", u.Name)
	}
	for column := range u.set {
		if column == u.TokenColumn || u.Dialect != PostgreSQL && strings.EqualFold(column, u.TokenColumn) {
			return invalid("Set contains %s; only the guard may set that column", column)
		}
	}
	return nil
}

func (u *update) write(ctx context.Context) (isWritten bool, err error) {
	if err := u.fence.Err(); err != nil { // a query can have waited for the row
		return false, err
	}
	var count int64
	if u.Dialect == MySQL {
		count, err = execute(ctx, u.db, u.Name, u.updateStatement())
	} else {
		var written []int64
		written, err = queryNumbers(ctx, u.db, u.Name, u.updateStatement())
		count = int64(len(written))
	}
	switch {
	case err != nil || count == 0:
		return false, err
	case count > 1:
		return true, misuse(true, "Where selects several rows of %s, so %d were written; use a unique key", u.Name, count)
	}
	return true, u.checkColumn(ctx)
}

// checkColumn returns an error if the token column is too small for the token. The database can silently store a
// smaller number in such a column, and the row would then accept late writes.
func (u *update) checkColumn(ctx context.Context) error {
	key, token := Where{}, u.fence.Token() // selects the row by the values that it has after the update
	for column, value := range u.where {
		written, isSet := u.set[column]
		if _, isAddition := written.(addition); isSet && !isAddition {
			key[column] = written
		} else if !isSet && !withComparison.MatchString(column) {
			key[column] = value
		}
	}
	if token <= math.MaxInt32 || u.needsClaim || len(key) == 0 {
		return nil
	}
	stored, err := queryNumbers(ctx, u.db, u.Name, u.selectStatement(key, nil))
	if len(stored) == 1 && stored[0] < token {
		return misuse(true, "the row was written, but %s of %s has stored %d for token %d; change its type to BIGINT",
			u.TokenColumn, u.Name, stored[0], token)
	}
	return err
}

// checkRow returns the token of the row, or the reason why the row cannot be written.
func (u *update) checkRow(ctx context.Context, into Into) (int64, error) {
	columns, pointers := slices.Sorted(maps.Keys(into)), []any{}
	for _, name := range columns {
		pointers = append(pointers, into[name])
	}
	tokens, err := queryNumbers(ctx, u.db, u.Name, u.selectStatement(u.where, columns), pointers...)
	switch token := u.fence.Token(); {
	case err != nil:
		return 0, err
	case len(tokens) > 1:
		return 0, misuse(false, "Where selects several rows of %s, so none was written; use a unique key", u.Name)
	case len(tokens) == 0:
		keys := strings.Join(slices.Sorted(maps.Keys(u.where)), ", ")
		return 0, &holdfast.Error{Err: ErrNoRow, Reason: "MISSING",
			Message: fmt.Sprintf("%s has no row with the given %s", u.Name, keys)}
	case tokens[0] > token || u.once && tokens[0] == token:
		return 0, refuse(ctx, u.Name, token, tokens[0])
	case u.needsClaim && tokens[0] != token:
		return 0, misuse(false, "nothing was written: token %d has not claimed the row of %s. Call Claim before you read"+
			" the row. If the write depends on no read, call Overwrite. guard.Transaction needs neither", token, u.Name)
	}
	return tokens[0], nil
}
