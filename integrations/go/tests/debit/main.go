// Debit is the example of the manual for a guard.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"time"

	"holdfast"
	"holdfast/guard"
	"tests/database"
)

func main() {
	db, _, err := database.Open(os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	locks, err := holdfast.New(holdfast.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close()
	switch isDebited, err := debit(context.Background(), locks, db); {
	case err != nil:
		log.Fatal(err)
	case isDebited:
		fmt.Println("debited")
	default:
		fmt.Println("declined")
	}
}

func debit(ctx context.Context, locks *holdfast.Client, db *sql.DB) (isDebited bool, err error) {
	// docs:begin debit
	bank := guard.SQL(db, guard.PostgreSQL)

	err = guard.Transaction(ctx, locks, "accounts/1", bank, func(ctx context.Context, tx *sql.Tx) error {
		var balance int64
		err := tx.QueryRowContext(ctx, "SELECT balance FROM accounts WHERE id = 1").Scan(&balance)
		if isDebited = balance >= 30; err != nil || !isDebited {
			return err
		}
		_, err = tx.ExecContext(ctx, "UPDATE accounts SET balance = $1 WHERE id = 1", balance-30)
		return err
	}, holdfast.MaxWait(time.Minute))
	// docs:end
	return isDebited, err
}
