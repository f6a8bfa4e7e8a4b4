package guard_test

import (
	"context"
	"database/sql"
	"log"

	"holdfast/guard"
	"holdfast/holdfasttest"
)

func Example() {
	ctx, locks := context.Background(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	database, failure := sql.Open("postgres", "postgresql://shop@db/shop") // the program imports a driver
	if failure != nil {
		log.Print(failure)
		return
	}
	defer database.Close()

	// docs:begin readme
	db := guard.SQL(database, guard.PostgreSQL)
	err := guard.Transaction(ctx, locks, "orders/42", db, func(ctx context.Context, tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, "UPDATE orders SET state = 'paid' WHERE id = 42")
		return err
	})
	// docs:end
	if err != nil {
		log.Print(err)
	}
}
