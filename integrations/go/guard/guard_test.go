package guard_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast"
	"holdfast/guard"
	"holdfast/holdfasttest"
)

// The tests with real databases are in ../tests and in GuardsIT.

// unused is a database that panics at each statement.
type unused struct{ guard.Handle }

func TestWrongArgumentsAreRefusedBeforeAnyStatement(t *testing.T) {
	ctx, db, token, row := t.Context(), unused{}, guard.BareToken(1), guard.Where{"id": 1}
	orders := guard.Table{Dialect: guard.MySQL, Name: "orders"}
	for message, err := range map[string]error{
		"Table.Dialect is 0":              guard.Table{Name: "orders"}.Claim(ctx, db, token, row),
		"Table.Name is empty":             guard.Table{Dialect: guard.MySQL}.Claim(ctx, db, token, row),
		"Where is empty":                  orders.Claim(ctx, db, token, nil),
		"the token is 0":                  orders.Claim(ctx, db, guard.BareToken(0), row),
		"the fence is nil":                orders.Claim(ctx, db, nil, row),
		"Set contains LAST_FENCING_TOKEN": orders.Update(ctx, db, token, row, guard.Set{"LAST_FENCING_TOKEN": 1}),
		"the dialect is 0":                guard.TransactionUnder(ctx, token, "a", guard.SQL(nil, 0), nil),
		"the resource is empty":           guard.PresentToken(ctx, new(sql.Tx), token, ""),
	} {
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), message) {
			t.Errorf("got %v, want %q", err, message)
		}
	}
}

func ExampleTable_Overwrite() {
	var db guard.Handle = unused{} // a *sql.Tx, *sql.Conn or *sql.DB
	cluster := holdfasttest.NewCluster()
	locks := cluster.NewClient()
	defer locks.Close()
	orders := guard.Table{Dialect: guard.PostgreSQL, Name: "orders"}

	err := locks.WithLock(context.Background(), "orders/42", func(ctx context.Context, held *holdfast.Held) error {
		cluster.Expire("orders/42") // so the guard sends nothing
		return orders.Overwrite(ctx, db, held, guard.Where{"id": 42}, guard.Set{"state": "paid", "tries": guard.Add(1)})
	})

	fmt.Println(errors.Is(err, holdfast.ErrLost))
	// Output: true
}
