package guard_test

import (
	"context"
	"database/sql"
	"log"

	"holdfast"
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
	orders := guard.Table{Dialect: guard.PostgreSQL, Name: "orders"}

	// docs:begin readme
	err := locks.WithLock(ctx, "orders/42", func(ctx context.Context, held *holdfast.Held) error {
		return orders.Update(ctx, database, held, guard.Where{"id": 42}, guard.Set{"state": "paid"})
	})
	// docs:end
	if err != nil {
		log.Print(err)
	}
}
