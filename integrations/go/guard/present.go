package guard

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// This module imports no database driver, so it recognizes an error by its SQL state or its text.
var (
	notInstalled = regexp.MustCompile(`^(3F000|42883)$|Error 1146|no such table`)
	conflict     = regexp.MustCompile(`^(40001|40P01)$|Error (1213|1020)`)
)

func isKind(err error, kind *regexp.Regexp) bool {
	if withState := interface{ SQLState() string }(nil); errors.As(err, &withState) {
		return kind.MatchString(withState.SQLState())
	}
	return err != nil && kind.MatchString(err.Error())
}

// PresentToken shows the token for a resource, usually the name of the lock, to an open transaction of PostgreSQL. If
// it returns nil, plain statements of this transaction are safe: no other holder can present a token until it ends, and
// no earlier one afterwards. It needs the schema of "holdfast guard postgres".
//
// tx is a transaction, or a connection after BEGIN. [Transaction] also begins and commits it.
func PresentToken(ctx context.Context, tx Handle, fence Fence, resource string) error {
	if err := present(ctx, tx, PostgreSQL, fence, []string{resource}); err != nil {
		return err
	}
	// The function leaves a mark until the end of its transaction.
	mark := &statement{text: "SELECT 1 WHERE current_setting('holdfast.presented', true) <> ''"}
	marks, err := queryNumbers(ctx, tx, resource, mark)
	if err == nil && len(marks) == 0 {
		return misuse(true,
			"the token for %s protects nothing, because its connection is in no transaction; begin one", resource)
	}
	return err
}

// present locks the rows of the resources until the transaction ends. The other clients send the same statements.
func present(ctx context.Context, tx Handle, dialect Dialect, fence Fence, resources []string) error {
	if len(resources) == 0 || slices.Contains(resources, "") {
		return invalid("the resource is empty; it must be a name, usually that of the lock")
	}
	if err := check(tx, fence); err != nil {
		return err
	}
	send, command := writeTable, map[Dialect]string{PostgreSQL: "postgres", MySQL: "mariadb", SQLite: "sqlite"}[dialect]
	if dialect == PostgreSQL {
		send = callFunction
	}
	err := send(ctx, tx, dialect, fence.Token(), slices.Compact(slices.Sorted(slices.Values(resources))))
	if isKind(err, notInstalled) {
		return misuse(false, "the database has no table for fencing tokens; create it with the SQL of"+
			" `holdfast guard %s` (%v)", command, errors.Unwrap(err))
	}
	if err != nil {
		return err
	}
	// Check the lock again, because the statement can have waited for an earlier holder.
	return fence.Err()
}

func callFunction(ctx context.Context, tx Handle, _ Dialect, token int64, resources []string) error {
	for _, name := range resources {
		call := &statement{text: "SELECT holdfast.present($1, $2, true)", values: []any{name, token}}
		newest, err := queryNumbers(ctx, tx, name, call)
		if err != nil {
			return err
		}
		if newest[0] != 0 {
			return refuse(ctx, name, token, newest[0])
		}
	}
	return nil
}

// writeTable writes the token to the rows of the resources, and then reads their newest token. The query must come
// after the write, because the first query begins the snapshot of the transaction. A snapshot from before all rows are
// locked could miss the commit of the previous holder.
func writeTable(ctx context.Context, tx Handle, dialect Dialect, token int64, resources []string) error {
	title, write, read := strings.Join(resources, ", "), &statement{}, &statement{}
	for _, name := range resources {
		write.values, read.values = append(write.values, name, token), append(read.values, name)
	}
	keepNewest := " ON CONFLICT (resource) DO UPDATE SET token = max(token, excluded.token)"
	if dialect == MySQL {
		keepNewest = " ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token))"
	}
	write.text = "INSERT INTO holdfast_fencing (resource, token) VALUES (?, ?)" +
		strings.Repeat(", (?, ?)", len(resources)-1) + keepNewest
	read.text = "SELECT max(token) FROM holdfast_fencing WHERE resource IN (''" + strings.Repeat(", ?", len(resources)) + ")"
	if _, err := execute(ctx, tx, title, write); err != nil {
		return err
	}
	newest, err := queryNumbers(ctx, tx, title, read)
	if err == nil && newest[0] != token {
		return refuse(ctx, title, token, newest[0])
	}
	return err
}
