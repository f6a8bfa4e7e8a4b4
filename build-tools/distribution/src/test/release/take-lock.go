// The program of the installation test for Go. It imports each package of the module.
package main

import (
	"context"
	"fmt"
	"log"

	"holdfast"
	_ "holdfast/guard"
	_ "holdfast/holdfasttest"
)

func main() {
	locks, err := holdfast.New(holdfast.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close()
	held, err := locks.Lock(context.Background(), "test")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("locked with token", held.Token())
}
