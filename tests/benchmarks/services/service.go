// Service is an HTTP service that takes a lock for each request. Its argument is the port.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"time"

	"holdfast"
)

func main() {
	locks, err := holdfast.New(holdfast.Config{})
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		if locks.WithLock(ctx, "orders/42", work) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})))
}

func work(ctx context.Context, _ *holdfast.Held) error {
	select {
	case <-time.After(20 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
