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
	accounts := guard.Table{Dialect: guard.PostgreSQL, Name: "accounts"}
	row := guard.Where{"id": 1}

	err = locks.WithLock(ctx, "accounts/1", func(ctx context.Context, held *holdfast.Held) error {
		tx, err := db.BeginTx(ctx, nil) // a loss of the lock rolls it back
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if err := accounts.Claim(ctx, tx, held, row); err != nil { // from here on, earlier holders are refused
			return err
		}
		var balance int64
		err = tx.QueryRowContext(ctx, "SELECT balance FROM accounts WHERE id = 1").Scan(&balance)
		if err != nil || balance < 30 {
			return err
		}
		if err := accounts.Update(ctx, tx, held, row, guard.Set{"balance": balance - 30}); err != nil {
			return err
		}
		err = tx.Commit()
		isDebited = err == nil
		return err
	}, holdfast.MaxWait(time.Minute))
	// docs:end
	return isDebited, err
}
