package guard

import (
	"context"
	"database/sql"
	"slices"
)

// PresentToken shows the token for a resource, usually the name of the lock, to an open transaction of PostgreSQL. If
// it returns nil, plain statements of this transaction are safe: no other holder can present a token until it ends, and
// no earlier one afterwards. It needs the schema of "holdfast guard postgres --install".
//
// tx is a transaction, or a connection after BEGIN. A pool such as *sql.DB is refused, because each statement has its
// own transaction there. So is an unknown type, which can hide a pool.
func PresentToken(ctx context.Context, tx Handle, fence Fence, resource string) error {
	switch tx.(type) {
	case sqlTx, sqlConn, pgxHandle:
	default:
		return invalid("PresentToken was given a %T; it needs a *sql.Tx, or a *sql.Conn in a transaction", tx)
	}
	if resource == "" {
		return invalid("the resource is empty; it must be a name, usually that of the lock")
	}
	if err := begin(tx, fence); err != nil {
		return err
	}
	newest, err := queryNumbers(ctx, tx, resource, "SELECT holdfast.present($1, $2, true)", resource, fence.Token())
	if err != nil {
		return err
	}
	if len(newest) > 0 && newest[0] != 0 {
		return &StaleError{Resource: resource, Token: fence.Token(), Newest: newest[0]}
	}
	if _, isTx := tx.(*sql.Tx); isTx {
		return note(tx, fence, nil)
	}
	// The function leaves a mark until the end of its transaction.
	marks, err := queryNumbers(ctx, tx, resource, "SELECT 1 WHERE current_setting('holdfast.presented', true) <> ''")
	if err == nil && !slices.Contains(marks, 1) {
		return misuse(true,
			"the token for %s protects nothing, because its connection is in no transaction; begin one", resource)
	}
	return note(tx, fence, err)
}
