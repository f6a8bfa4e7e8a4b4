package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast"
	"holdfast/holdfasttest"
)

// The examples use a cluster in memory. A program calls holdfast.New instead.

func ExampleClient_WithLock() {
	ctx, locks := context.Background(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()

	// docs:begin lock
	err := locks.WithLock(ctx, "videos/42", func(ctx context.Context, held *holdfast.Held) error {
		return render(ctx, held.Token()) // ctx ends before another client can get the lock
	}, holdfast.MaxWait(time.Minute))
	switch {
	case errors.Is(err, holdfast.ErrNotAcquired):
		fmt.Println("another worker still has the video")
	case errors.Is(err, holdfast.ErrLost):
		fmt.Println("the work may be incomplete:", err)
	case err != nil:
		fmt.Println("failed:", err)
	}
	// docs:end

	// Output: rendering with token 1
}

func render(ctx context.Context, token int64) error {
	fmt.Println("rendering with token", token)
	return ctx.Err()
}

func ExampleClient_Lock() {
	ctx, locks := context.Background(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()

	held, err := locks.Lock(ctx, "gpus", holdfast.Semaphore(6, 8), holdfast.Label("training"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer held.Release()

	_, err = locks.Lock(ctx, "gpus", holdfast.Semaphore(4, 8), holdfast.NoWait())
	fmt.Println(errors.Is(err, holdfast.ErrNotAcquired), err)
	// Output: true holdfast: gpus is locked by training
}

func ExampleClient_TryLease() {
	ctx, locks := context.Background(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()

	for range 2 {
		if _, err := locks.TryLease(ctx, "hourly-report", time.Hour); err == nil {
			fmt.Println("sending the report")
		} else if errors.Is(err, holdfast.ErrNotAcquired) {
			fmt.Println("already sent in this hour")
		}
	}
	// Output:
	// sending the report
	// already sent in this hour
}

func ExampleClient_Lead() {
	locks := holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	jobs := make(chan string, 1)
	jobs <- "mail"
	start := func(job string, token int64) {
		fmt.Println("starting", job, "with token", token)
		stop()
	}

	// docs:begin lead
	err := locks.Lead(ctx, "scheduler", "worker-7:8080", func(ctx context.Context, held *holdfast.Held) error {
		for {
			select {
			case job := <-jobs:
				if ctx.Err() == nil { // select can choose this case after a loss
					start(job, held.Token())
				}
			case <-held.Revoking(): // an operator wants another leader
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	})
	// docs:end

	fmt.Println(err)
	// Output:
	// starting mail with token 1
	// context canceled
}

func ExampleClient_Observe() {
	ctx, locks := context.Background(), holdfasttest.NewCluster().NewClient()
	defer locks.Close()
	go locks.Lead(ctx, "scheduler", "worker-7:8080", func(ctx context.Context, _ *holdfast.Held) error {
		<-ctx.Done()
		return nil
	})

	for leader, err := range locks.Observe(ctx, "scheduler") {
		if err != nil {
			fmt.Println(err)
		} else if leader.Token != 0 {
			fmt.Println("the leader is", leader.Value)
			break
		}
	}
	// Output: the leader is worker-7:8080
}
